"""Geospatial indexes: a few members that move along the equator."""

from __future__ import annotations

from ..checkers.commands import CommandModel, Data, store
from .commands import CommandWorkload

_KM_A_DEGREE = 111.2263  # on the sphere that Redis takes the Earth for


class GeoModel(CommandModel):
    """An index is its pairs of a member and a longitude in whole degrees, sorted. No radius and no
    rounding of the workload comes near the metre by which a stored position may be off."""

    def geoadd(self, data: Data, key: str, *arguments: str) -> int:
        *options, longitude, _latitude, member = arguments
        places = dict(data.get(key, ()))
        if ("NX" if member in places else "XX") in options:
            return 0
        store(data, key, sorted((places | {member: int(longitude)}).items()))
        old = places.get(member)
        return int(old != int(longitude) if "CH" in options else old is None)

    def zrem(self, data: Data, key: str, member: str) -> int:
        before = data.get(key, ())
        return len(before) - store(data, key, (pair for pair in before if pair[0] != member))

    def geosearchstore(self, data: Data, target: str, key: str, *circle: str) -> int:
        found = self.geosearch(data, key, *circle)
        return store(data, target, [pair for pair in data.get(key, ()) if pair[0] in found])

    def geosearch(self, data: Data, key: str, *circle: str) -> list[str]:
        _, centre, _, _, radius, _ = circle
        return [member for member, longitude in data.get(key, ())
                if abs(longitude - int(centre)) * _KM_A_DEGREE <= int(radius)]

    def geopos(self, data: Data, key: str, *members: str) -> list[list[int] | None]:
        places = dict(data.get(key, ()))
        return [[places[member], 0] if member in places else None for member in members]

    def geodist(self, data: Data, key: str, one: str, other: str, _km: str) -> int | None:
        places = dict(data.get(key, ()))
        if one not in places or other not in places:
            return None
        return round(abs(places[one] - places[other]) * _KM_A_DEGREE)


def _rounded(number: str) -> int:
    return round(float(number))


def _in_whole_degrees(reply: list[list[str] | None]) -> list[list[int] | None]:
    return [None if position is None else list(map(_rounded, position)) for position in reply]


class Geo(CommandWorkload):
    """Commands and transactions on geospatial indexes, judged for linearizability. The arguments
    are those of `synchrodb.workloads.commands.CommandWorkload`.

    >>> next(Geo().invoke({"f": "write", "key": "g", "value": "GEOADD g:a 3 0 x"})).commands
    (('GEOADD', 'g:a', '3', '0', 'x'),)
    """

    name = "geo"
    model = GeoModel
    reads = ("GEOPOS {key} {member} {member}", "GEODIST {key} {member} {member} km",
             "GEOSEARCH {key} FROMLONLAT {longitude} 0 BYRADIUS {radius} km")
    writes = (*("GEOADD {key} {longitude} 0 {member}",) * 2,
              "GEOADD {key} CH {longitude} 0 {member}",
              "GEOADD {key} {condition} CH {longitude} 0 {member}", "ZREM {key} {member}",
              "GEOSEARCHSTORE {other} {key} FROMLONLAT {longitude} 0 BYRADIUS {radius} km")
    words = {"member": tuple("uvwxyz"), "longitude": range(-4, 5), "radius": (50, 150, 400),
             "condition": ("NX", "XX")}
    whole = ("GEOPOS {key} u v w x y z",)
    canonical = {"GEOSEARCH": sorted, "GEODIST": _rounded, "GEOPOS": _in_whole_degrees}
