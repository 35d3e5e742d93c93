"""Functions of released versions that the package itself has no use for; see `_aliases.py`."""

from __future__ import annotations

from typing import Any

from .apps.app import App


def entries_of(app: App) -> list[Any]:
    """`app.entries`."""
    return app.entries
