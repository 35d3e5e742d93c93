"""Small pictures for the repository: a plot needs few colors, and no record of what drew it."""

import io

import numpy
from PIL import Image, PngImagePlugin

COLORS = 64


def small_png(png: bytes, description: str = "") -> bytes:
    """The same picture on white, with a palette; the same pixels always give the same bytes.

    The palette grows by the color that is worst off: frequent, and far from all that it has. So
    areas keep their exact color, and a lone red dot stays red among a thousand blue ones.
    """
    drawn = Image.open(io.BytesIO(png)).convert("RGBA")
    flat = Image.alpha_composite(Image.new("RGBA", drawn.size, "white"), drawn)
    packed = numpy.asarray(flat).astype(numpy.int64)[..., :3] @ numpy.array([1 << 16, 1 << 8, 1])
    seen, places, counts = numpy.unique(packed.ravel(), return_inverse=True, return_counts=True)
    colors = numpy.stack([seen >> 16, (seen >> 8) & 255, seen & 255], axis=1)

    palette: list[int] = []
    nearest = numpy.zeros(len(colors), dtype=numpy.uint8)
    error = numpy.full(len(colors), 1 << 20)
    for index in range(min(COLORS, len(colors))):
        chosen = colors[numpy.argmax(counts * error)]
        distance = ((colors - chosen) ** 2).sum(axis=1)
        nearest[distance < error] = index
        error = numpy.minimum(error, distance)
        palette += chosen.tolist()

    image = Image.frombytes("P", drawn.size, nearest[places].tobytes())
    image.putpalette(palette)
    notes = PngImagePlugin.PngInfo()
    if description:
        notes.add_itxt("Description", description)
    out = io.BytesIO()
    image.save(out, "PNG", optimize=True, pnginfo=notes)
    return out.getvalue()
