// The commands of places: rows of the one table (command_table.h).
#pragma once

#include "engine/commands/handlers.h"
#include "engine/commands/table/command_table.h"

namespace synchrodb {

inline constexpr CommandSpec kGeoCommands[] = {
    {"geoadd", -5, kWrite | kDenyOom, 1, 1, 1, nullptr, &commands::geoadd, CommandGroup::kGeo,
     "key [NX | XX] [CH] longitude latitude member [longitude latitude member ...]",
     "Adds one or more members to a geospatial index. The key is created if it doesn't exist.",
     "3.2.0", "O(log(N)) for each item added, where N is the number of elements in the sorted set.",
     1},
    {"geodist", -4, kRead, 1, 1, 1, &commands::geodist, nullptr, CommandGroup::kGeo,
     "key member1 member2 [M | KM | FT | MI]",
     "Returns the distance between two members of a geospatial index.", "3.2.0", "O(log(N))", 1},
    {"geohash", -2, kRead, 1, 1, 1, &commands::geohash, nullptr, CommandGroup::kGeo,
     "key [member [member ...]]", "Returns members from a geospatial index as geohash strings.",
     "3.2.0",
     "O(log(N)) for each member requested, where N is the number of elements in the sorted set.",
     1},
    {"geopos", -2, kRead, 1, 1, 1, &commands::geopos, nullptr, CommandGroup::kGeo,
     "key [member [member ...]]",
     "Returns the longitude and latitude of members from a geospatial index.", "3.2.0",
     "O(N) where N is the number of members requested.", 1},
    {"georadius", -6, kWrite | kDenyOom | kMayStore, 1, 1, 1, &commands::georadius_ro,
     &commands::georadius, CommandGroup::kGeo,
     "key longitude latitude radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT "
     "count [ANY]] [ASC | DESC] [STORE key | STOREDIST key]",
     "Queries a geospatial index for members within a distance from a coordinate, optionally "
     "stores the result.",
     "3.2.0",
     "O(N+log(M)) where N is the number of elements inside the bounding box of the circular area "
     "delimited by center and radius and M is the number of items inside the index.",
     1},
    {"georadius_ro", -6, kRead, 1, 1, 1, &commands::georadius_ro, nullptr, CommandGroup::kGeo,
     "key longitude latitude radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT "
     "count [ANY]] [ASC | DESC]",
     "Returns members from a geospatial index that are within a distance from a coordinate.",
     "3.2.10",
     "O(N+log(M)) where N is the number of elements inside the bounding box of the circular area "
     "delimited by center and radius and M is the number of items inside the index.",
     1},
    {"georadiusbymember", -5, kWrite | kDenyOom | kMayStore, 1, 1, 1,
     &commands::georadiusbymember_ro, &commands::georadiusbymember, CommandGroup::kGeo,
     "key member radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] "
     "[ASC | DESC] [STORE key | STOREDIST key]",
     "Queries a geospatial index for members within a distance from a member, optionally stores "
     "the result.",
     "3.2.0",
     "O(N+log(M)) where N is the number of elements inside the bounding box of the circular area "
     "delimited by center and radius and M is the number of items inside the index.",
     1},
    {"georadiusbymember_ro", -5, kRead, 1, 1, 1, &commands::georadiusbymember_ro, nullptr,
     CommandGroup::kGeo,
     "key member radius <M | KM | FT | MI> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT count [ANY]] "
     "[ASC | DESC]",
     "Returns members from a geospatial index that are within a distance from a member.", "3.2.10",
     "O(N+log(M)) where N is the number of elements inside the bounding box of the circular area "
     "delimited by center and radius and M is the number of items inside the index.",
     1},
    {"geosearch", -7, kRead, 1, 1, 1, &commands::geosearch, nullptr, CommandGroup::kGeo,
     "key <FROMMEMBER member | FROMLONLAT longitude latitude> <BYRADIUS radius <M | KM | FT | MI> "
     "| BYBOX width height <M | KM | FT | MI>> [ASC | DESC] [COUNT count [ANY]] [WITHCOORD] "
     "[WITHDIST] [WITHHASH]",
     "Queries a geospatial index for members inside an area of a box or a circle.", "6.2.0",
     "O(N+log(M)) where N is the number of elements in the grid-aligned bounding box area around "
     "the shape provided as the filter and M is the number of items inside the shape",
     1},
    {"geosearchstore", -8, kWrite | kDenyOom, 1, 2, 1, nullptr, &commands::geosearchstore,
     CommandGroup::kGeo,
     "destination source <FROMMEMBER member | FROMLONLAT longitude latitude> <BYRADIUS radius <M | "
     "KM | FT | MI> | BYBOX width height <M | KM | FT | MI>> [ASC | DESC] [COUNT count [ANY]] "
     "[STOREDIST]",
     "Queries a geospatial index for members inside an area of a box or a circle, optionally "
     "stores the result.",
     "6.2.0",
     "O(N+log(M)) where N is the number of elements in the grid-aligned bounding box area around "
     "the shape provided as the filter and M is the number of items inside the shape",
     1},
};

}  // namespace synchrodb
