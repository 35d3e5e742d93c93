"""Commands whose replies depend on floating-point arithmetic, the C library or Lua's build.

The cases are drawn from fixed seeds, and their replies are frozen: append new families, and do not
change these.
"""

import random
from decimal import Decimal, localcontext
from fractions import Fraction


def exactly(number):
    """A fraction whose denominator is a power of two, with all its decimal digits."""
    with localcontext(prec=400):
        return format(Decimal(number.numerator) / number.denominator, "f")


def decimal(draw, exponents=20):
    digits = draw.getrandbits(1 + draw.getrandbits(6))
    return f"{'-' * draw.getrandbits(1)}{digits}e{int((draw.random() - 0.8) * exponents)}"


def increments(draw):
    for _ in range(400):
        yield "INCRBYFLOAT", f"sum:{draw.getrandbits(4)}", decimal(draw)
        yield "HINCRBYFLOAT", "sums", draw.getrandbits(4), decimal(draw, 60)
    for text in ["0.1", "10.5", "0x1.fffffffffffffffep+63", "1.189731495357231765e4932",
                 "1.18973149535723176509e4932", "1e4933", "1e-4950", "1.9e-4951", "1.8e-4951",
                 "1e-4960", "0x1p-16445", "0x1p-16446", "0x1.00001p-16446", "inf", "nan", "-0"]:
        yield "DEL", "edge"
        yield "INCRBYFLOAT", "edge", text
        yield "INCRBYFLOAT", "edge", text


def ties(draw):
    """Halfway between two numbers of 64 bits, or so near that 113 bits cannot tell."""
    for _ in range(60):
        sign = 1 - 2 * draw.getrandbits(1)
        number = sign * (1 << 63 | draw.getrandbits(63))
        for nudge in (0, Fraction(1, 1 << 70), Fraction(-1, 1 << 70)):
            yield "DEL", "tie"
            yield "INCRBYFLOAT", "tie", exactly(number + Fraction(1, 2) + nudge)
        for nudge in (0, Fraction(1, 1 << 63), Fraction(-1, 1 << 63)):
            yield "SET", "tie", number
            yield "INCRBYFLOAT", "tie", exactly(Fraction(1, 2) + nudge)


def timeouts(_):
    for text in ["-0.0001", "-0.001", "9223372036854775.807", "9223372036854775.8075",
                 "9223372036854775.8079", "9223372036854775.808", "1e4932", "1e-4960"]:
        yield "RPUSH", "queue", "x"
        yield "BLPOP", "queue", text


def scores(draw):
    for member in range(100):
        yield "ZINCRBY", "first", decimal(draw), member % 20
        yield "ZINCRBY", "second", decimal(draw), member % 30
    for _ in range(10):
        yield ("ZUNION", 2, "first", "second", "WEIGHTS", decimal(draw), decimal(draw),
               "WITHSCORES")
    for count in (10, 1000, 20000):
        yield "PFADD", "distinct", *range(count)
        yield "PFCOUNT", "distinct"


def geo(draw):
    def position():
        return repr(draw.random() * 360 - 180), repr(draw.random() * 170 - 85)

    for place in range(100):
        yield "GEOADD", "places", *position(), place
        yield "GEOPOS", "places", place
        yield "GEOHASH", "places", place
        yield "GEODIST", "places", place, place // 2, "ft"
    for _ in range(10):
        for shape in [("BYRADIUS", draw.random() * 5000), ("BYBOX", 6000, draw.random() * 6000)]:
            yield ("GEOSEARCHSTORE", "near", "places", "FROMLONLAT", *position(), *shape, "km",
                   "STOREDIST")
            yield "ZRANGE", "near", 0, -1, "WITHSCORES"


def evaluate(expression, *arguments):
    script = ("local x, y = tonumber(ARGV[1]), tonumber(ARGV[2]) "
              f"return string.format('%.17g', {expression})")
    return "EVAL", script, 0, *arguments


def lua_math(draw):
    for _ in range(25):
        for name in ["sin", "cos", "tan", "atan", "tanh"]:
            yield evaluate(f"math.{name}(x)", decimal(draw))
        for name in ["asin", "acos", "sinh", "cosh", "exp"]:
            yield evaluate(f"math.{name}(x)", draw.random() * 2 - 1)
        for name in ["log", "log10", "sqrt", "floor", "deg", "rad", "frexp", "modf"]:
            yield evaluate(f"math.{name}(x)", decimal(draw).lstrip("-"))
        for expression in ["math.atan2(x, y)", "math.fmod(x, y + 0.3)", "x * y + x",
                           "x / (y + 0.3)"]:
            yield evaluate(expression, decimal(draw), decimal(draw))
        yield evaluate("x ^ y", draw.random() * 100, draw.random() * 20 - 10)
        yield evaluate("x % y", draw.getrandbits(52), draw.getrandbits(20) + 1)
    for exponent in (15, 22, 30, 40, 100, 300):
        for name in ["sin", "cos", "tan"]:
            yield evaluate(f"math.{name}(x)", f"1e{exponent}")
    for x in (700, 709.78, 710, -708.5, -740, -745.1, -746):
        yield evaluate("math.exp(x)", x)
        yield evaluate("math.cosh(x)", x)


def lua_libraries(_):
    for script in [
        "return {1e18, -1e18, 1e19, -1e19, 0/0, 3.99, -3.99}",
        "return {tostring(0.1), tostring(1e100), tostring(2^53), tostring(1/0), tostring(-0.0)}",
        "return string.format('%d %5.2f %e %g %x %q', -2^53, 2.675, 1e-320, 1e21, 2^40, '\\200')",
        "return {string.byte('\\200\\255', 1, 2), string.upper('\\228a'), '\\200' < 'a' and 1}",
        "return {tonumber('0x1p4'), tonumber('ff', 16), tonumber(' 1e2 '), tonumber('0b1', 2)}",
        "return {bit.tobit(2^40 + 5), bit.tohex(-1), bit.arshift(-256, 4), bit.tobit(2.5)}",
        "return cjson.encode({0.1, 1e15, 1e16, 2^63, cjson.decode('1.7976931348623157e308')})",
        "return cmsgpack.pack(0.1, 0.5, -2^63, 2^63, 1e300, -129)",
        "return struct.pack('<dfi8I8bB', 0.1, 0.1, -2^62, 2^63, -3, 200)",
        "math.randomseed(7) return {math.random(1000), math.random(5, 9), tostring(math.random())}",
        "return {redis.sha1hex(''), redis.sha1hex(string.rep('x', 1000))}",
        # The order of pairs() follows hashes of numbers, strings and addresses.
        "local t, o = {}, {} for i = 1, 40 do t[i * 0.37] = i t['\\200' .. i] = -i t[{}] = 100 + i"
        " end for _, v in pairs(t) do o[#o + 1] = v end return o",
        "local t = {} for i = 1, 1000 do t[i] = {tostring(i)} end"
        " return {tostring(t[1000]), tostring(collectgarbage('count'))}",
    ]:
        yield "EVAL", script, 0


def lua_of_x86_64(_):
    """What Debian's Lua computes otherwise on arm64: docs/platforms.md."""
    for expression in ["5.3 % 0.1", "(2^60 + 2^10) % 1000000007", "0/0", "string.format('%x', -1)",
                       "string.format('%d', 2^63)", "string.sub('abc', 2^63)"]:
        yield "EVAL", f"local v = {expression} return tostring(v)", 0


FAMILIES = (increments, ties, timeouts, scores, geo, lua_math, lua_libraries, lua_of_x86_64)


def commands_of(family):
    return list(family(random.Random(family.__name__)))
