#include "engine/types/geohash.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <numbers>

#include "engine/types/trigonometry.h"

namespace synchrodb::geo {
namespace {

constexpr double kEarthRadius = 6372797.560856;
constexpr int kBits = 26;  // of each coordinate
constexpr double kRadians = std::numbers::pi / 180;

// The number of a coordinate's cell, of 2^bits.
std::uint32_t cell_of(double value, double most, int bits) {
  const double offset = (value + most) / (2 * most);
  const double cells = static_cast<double>(std::uint64_t{1} << bits);
  return static_cast<std::uint32_t>(std::clamp(offset * cells, 0.0, cells - 1));
}

// abc -> a0b0c
std::uint64_t spread(std::uint32_t number) {
  std::uint64_t bits = number;
  bits = (bits | bits << 16) & 0x0000ffff0000ffff;
  bits = (bits | bits << 8) & 0x00ff00ff00ff00ff;
  bits = (bits | bits << 4) & 0x0f0f0f0f0f0f0f0f;
  bits = (bits | bits << 2) & 0x3333333333333333;
  return (bits | bits << 1) & 0x5555555555555555;
}
std::uint32_t gather(std::uint64_t bits) {
  bits &= 0x5555555555555555;
  bits = (bits | bits >> 1) & 0x3333333333333333;
  bits = (bits | bits >> 2) & 0x0f0f0f0f0f0f0f0f;
  bits = (bits | bits >> 4) & 0x00ff00ff00ff00ff;
  bits = (bits | bits >> 8) & 0x0000ffff0000ffff;
  return static_cast<std::uint32_t>(bits | bits >> 16);
}

std::uint64_t cell_number(std::uint32_t longitude, std::uint32_t latitude) {
  return spread(latitude) | spread(longitude) << 1;
}

double middle_of(std::uint32_t cell, double most) {
  constexpr auto kCells = static_cast<double>(std::uint64_t{1} << kBits);
  const double from = -most + cell / kCells * (2 * most);
  const double to = -most + (cell + 1.0) / kCells * (2 * most);
  return std::clamp((from + to) / 2, -most, most);
}

double along_a_meridian(double latitude, double other) {
  return kEarthRadius * std::fabs(other * kRadians - latitude * kRadians);
}

// Degrees on both sides of the centre that a shape reaches at most.
struct Reach {
  double longitude;
  double latitude;
};

Reach reach_of(const Shape& shape) {
  const bool circle = shape.radius >= 0;
  const double up = (circle ? shape.radius : shape.height / 2) / kEarthRadius;
  const double aside = (circle ? shape.radius : shape.width / 2) / kEarthRadius;
  constexpr double kRounding = 1e-7;
  const double latitude = up / kRadians + kRounding;
  // Where a degree of longitude is shortest.
  const double farthest = std::min(std::fabs(shape.centre.latitude) + latitude, 90.0);
  const double shrunk = cosine(farthest * kRadians);
  const double half = sine(std::min(aside / 2, std::numbers::pi / 2));
  if (half >= shrunk) return {kMaxLongitude, latitude};
  return {2 * arcsine(half / shrunk) / kRadians + kRounding, latitude};
}

// Adds the cells of 2 * bits bits between these, ends included.
void add_cells(double west, double east, double south, double north, int bits,
               std::vector<Cells>& out) {
  const int rest = 2 * (kBits - bits);
  for (std::uint32_t x = cell_of(west, kMaxLongitude, bits);
       x <= cell_of(east, kMaxLongitude, bits); ++x) {
    for (std::uint32_t y = cell_of(south, kMaxLatitude, bits);
         y <= cell_of(north, kMaxLatitude, bits); ++y) {
      const std::uint64_t cell = cell_number(x, y);
      out.push_back({cell << rest, (cell + 1) << rest});
    }
  }
}

}  // namespace

bool valid(const Position& position) {
  return std::fabs(position.longitude) <= kMaxLongitude &&
         std::fabs(position.latitude) <= kMaxLatitude;
}

std::uint64_t encode(const Position& position) {
  return cell_number(cell_of(position.longitude, kMaxLongitude, kBits),
                     cell_of(position.latitude, kMaxLatitude, kBits));
}

std::uint64_t cell_of_score(double score) {
  constexpr auto kLast = static_cast<double>((std::uint64_t{1} << (2 * kBits)) - 1);
  return static_cast<std::uint64_t>(std::clamp(score, 0.0, kLast));
}

Position decode(std::uint64_t cell) {
  return {middle_of(gather(cell >> 1), kMaxLongitude), middle_of(gather(cell), kMaxLatitude)};
}

std::string text_of(const Position& position) {
  constexpr std::string_view kLetters = "0123456789bcdefghjkmnpqrstuvwxyz";
  constexpr int kWholeLetters = 10;  // the last one would need more bits than there are
  const std::uint64_t cell = cell_number(cell_of(position.longitude, kMaxLongitude, kBits),
                                         cell_of(position.latitude, 90, kBits));
  std::string text;
  for (int i = 1; i <= kWholeLetters; ++i)
    text.push_back(kLetters[cell >> (2 * kBits - 5 * i) & 31]);
  return text + '0';
}

double distance(const Position& a, const Position& b) {
  const double v = sine((b.longitude * kRadians - a.longitude * kRadians) / 2);
  if (v == 0) return along_a_meridian(a.latitude, b.latitude);
  const double from = a.latitude * kRadians;
  const double to = b.latitude * kRadians;
  const double u = sine((to - from) / 2);
  return 2 * kEarthRadius * arcsine(std::sqrt(u * u + cosine(from) * cosine(to) * v * v));
}

bool Shape::contains(const Position& position, double& metres) const {
  if (radius < 0) {
    if (along_a_meridian(position.latitude, centre.latitude) > height / 2) return false;
    const Position beside{centre.longitude, position.latitude};
    if (distance(position, beside) > width / 2) return false;
  }
  metres = distance(centre, position);
  return radius < 0 || metres <= radius;
}

std::vector<Cells> covering(const Shape& shape) {
  const Reach reach = reach_of(shape);
  const double south = std::max(shape.centre.latitude - reach.latitude, -kMaxLatitude);
  const double north = std::min(shape.centre.latitude + reach.latitude, kMaxLatitude);
  // Cells no smaller than the shape: it touches two of them in either direction at most.
  int bits = 0;
  while (bits < kBits &&
         2 * kMaxLongitude / static_cast<double>(2 << bits) >= 2 * reach.longitude &&
         2 * kMaxLatitude / static_cast<double>(2 << bits) >= 2 * reach.latitude) {
    ++bits;
  }
  std::vector<Cells> cells;
  const double west = shape.centre.longitude - reach.longitude;
  const double east = shape.centre.longitude + reach.longitude;
  if (reach.longitude >= kMaxLongitude) {
    add_cells(-kMaxLongitude, kMaxLongitude, south, north, bits, cells);
  } else {
    add_cells(std::max(west, -kMaxLongitude), std::min(east, kMaxLongitude), south, north, bits,
              cells);
    // What is beyond the date line.
    if (west < -kMaxLongitude) {
      add_cells(west + 2 * kMaxLongitude, kMaxLongitude, south, north, bits, cells);
    }
    if (east > kMaxLongitude) {
      add_cells(-kMaxLongitude, east - 2 * kMaxLongitude, south, north, bits, cells);
    }
  }
  std::sort(cells.begin(), cells.end(),
            [](const Cells& a, const Cells& b) { return a.first < b.first; });
  const auto same = [](const Cells& a, const Cells& b) { return a.first == b.first; };
  cells.erase(std::unique(cells.begin(), cells.end(), same), cells.end());
  return cells;
}

}  // namespace synchrodb::geo
