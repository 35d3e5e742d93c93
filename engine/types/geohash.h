// Places on the earth as numbers of 52 bits, so that neighbours mostly have neighbouring ones: the
// scores of a sorted set of places. Numbers, limits and distances are Redis'.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace synchrodb::geo {

struct Position {
  double longitude;
  double latitude;
};

inline constexpr double kMaxLongitude = 180;
inline constexpr double kMaxLatitude = 85.05112878;  // of the Mercator projection

bool valid(const Position& position);
// The position must be valid.
std::uint64_t encode(const Position& position);
// A sorted set may have any score.
std::uint64_t cell_of_score(double score);
// The middle of the cell that has this number.
Position decode(std::uint64_t cell);
// The usual form for people and other programs, 11 letters.
std::string text_of(const Position& position);

// In metres.
double distance(const Position& a, const Position& b);

// What is searched: a circle, or a rectangle of this width and height, in metres.
struct Shape {
  Position centre;
  double radius = -1;  // negative: a rectangle
  double width = 0;
  double height = 0;

  // Whether the position is within, and how far from the centre.
  bool contains(const Position& position, double& metres) const;
};

// Numbers from `first` on and below `end`.
struct Cells {
  std::uint64_t first;
  std::uint64_t end;
};
// A few ranges, in ascending order, that have every position of the shape; and some beside it.
std::vector<Cells> covering(const Shape& shape);

}  // namespace synchrodb::geo
