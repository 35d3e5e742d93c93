// What GEOSEARCH, GEORADIUS and their kin are asked for, and what they find.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/commands/context.h"
#include "engine/types/geohash.h"

namespace synchrodb {

struct GeoSearch {
  enum class Order : std::uint8_t { kNone, kNearest, kFarthest };

  geo::Shape shape;
  double unit = 1;  // in metres, for distances in the reply
  Order order = Order::kNone;
  std::size_t count = 0;  // 0: all
  bool any = false;       // any `count` of them, not the nearest
  bool with_position = false;
  bool with_distance = false;
  bool with_hash = false;
  std::optional<std::string_view> store;  // the key for the result
  bool store_distance = false;
};

struct GeoFound {
  std::string member;
  double score;
  double metres;
  geo::Position position;
};

// Which of the two families the arguments belong to.
enum class GeoFamily : std::uint8_t { kRadius, kRadiusByMember, kSearch, kSearchStore };

// The key of the places.
inline std::string_view geo_key(Args args, GeoFamily family) {
  return args[family == GeoFamily::kSearchStore ? 2 : 1];
}

// Null on success, else the error to answer with. `set`: the places, among which the centre may be;
// null if there are none. `may_store`: GEORADIUS may, GEORADIUS_RO may not.
std::optional<Reply> parse_geo_search(Args args, GeoFamily family, bool may_store, const Value* set,
                                      GeoSearch& search);

std::vector<GeoFound> find_places(const ReadContext& context, const Value& set,
                                  const GeoSearch& search);

// "m", "km", "ft" or "mi" in metres, in any case.
std::optional<double> parse_geo_unit(std::string_view text);
// As Redis writes distances.
std::string format_distance(double distance);
std::optional<Reply> parse_position(std::string_view longitude, std::string_view latitude,
                                    geo::Position& position);

}  // namespace synchrodb
