"""Keeps passwords out of what is printed and stored, since results are made to be passed on.

A password is recognised by its place: in a Redis command, in a URL, after an option's name, or in
a variable of the environment. Once it is known, it is masked in any other text too.
"""

from __future__ import annotations

import os
import re
import urllib.parse
from collections.abc import Sequence

MASK = "(password)"

#: A shorter password is masked only in its place, because it may well be an ordinary word too.
_MIN_LENGTH = 6
_NAME = r"(?:requirepass|masterauth|primaryauth|pass(?:word|wd)|secret|(?<=[-_])pass|(?<=-)token)"
_IS_NAME = re.compile(rf"(?i)[\w-]*{_NAME}|--auth")
_QUOTED = r"""(?P<quote>['"])(?P<value>(?:\\.|(?!(?P=quote))[^\\\n])+)(?P=quote)"""
_BARE = r"""(?P<value>[^\s'"]+)"""
_FLAG = rf"(?:--[\w-]*{_NAME}|--auth|-cli\b[^\n]{{0,200}}?(?<=[ '\"])-a)"
_VARIABLE = r"(?:REQUIREPASS|PASSWORD|PASSWD|SECRET|TOKEN|_PASS|_AUTH)"
#: The places of passwords in a text. The first are in a URL and in a connection string of
#: PostgreSQL. The others follow a name, as in `--requirepass x`, `('--pass', 'x')`,
#: `{'masterauth': 'x'}`, `password="x"` or `PGPASSWORD=x`.
_PLACES = [re.compile(pattern) for pattern in (
    r"""://[^\s/:@'"]*:(?P<value>[^\s/'"]+)@""", r"""[?&](?:password|token)=(?P<value>[^\s&'"]+)""",
    rf"\b(?:host|hostaddr|port|user|dbname|sslmode)=[^\s,]+ +password={_BARE}",
    r"""(?<![^\s'"])password=(?P<value>[^\s'",]+) +(?:host|hostaddr|port|user|dbname|sslmode)=""",
    rf"""{_FLAG}(?:=| +|['"], ){_QUOTED}""", rf"{_FLAG}(?:=| +)(?!-){_BARE}",
    rf"""(?i){_NAME}(?:['"]: | ?= ?|(?<=requirepass) |(?<=masterauth) ){_QUOTED}""",
    rf"{_VARIABLE}={_BARE}")]
#: By command: where its options begin, and how far behind each of them a password stands.
_LOGIN_OPTIONS: dict[str, tuple[int, dict[str, int]]] = {
    "hello": (2, {"auth": 2}), "migrate": (6, {"auth": 1, "auth2": 2})}
#: Most texts have none of these, and are not searched further.
_HINTS = ("://", "pass", "auth", "secret", "token", "-cli")


def names_a_password(name: str) -> bool:
    """Whether the value of this option or flag is a password.

    >>> [names_a_password(name) for name in ("--requirepass", "cluster_secret", "tls-auth-clients")]
    [True, True, False]
    """
    return bool(_IS_NAME.fullmatch(name))


def _masked(found: re.Match[str]) -> str:
    start, end = (at - found.start() for at in found.span("value"))
    return f"{found[0][:start]}{MASK}{found[0][end:]}"


def without_passwords(text: str) -> str:
    """Masks the passwords that the text itself shows to be such.

    >>> without_passwords("redis://shop:a%20b@db/0 {'requirepass': 'a b'} password=os.getenv('P')")
    "redis://shop:(password)@db/0 {'requirepass': '(password)'} password=os.getenv('P')"
    """
    if any(map(text.lower().__contains__, _HINTS)):
        for place in _PLACES:
            text = place.sub(_masked, text)
    return text


def command_line(words: Sequence[str]) -> str:
    """A program's command, for a message.

    >>> command_line(["redis-server", "--requirepass", "a b", "--cluster-secret=c d"])
    'redis-server --requirepass (password) --cluster-secret=(password)'
    """
    shown = []
    for before, word in zip(["", *words], words):
        name, equals, _ = word.partition("=")
        if before.startswith("-") and names_a_password(before):
            word = MASK
        elif equals and names_a_password(name):
            word = f"{name}={MASK}"
        shown.append(word)
    return without_passwords(" ".join(shown))


def positions_in_command(words: Sequence[str]) -> list[int]:
    """Which words of a Redis command are passwords. Those of ACL SETUSER begin with a sign.

    >>> positions_in_command("MIGRATE db 6379 auth 0 50 AUTH2 shop pw".split())
    [8]
    """
    lower = [word.lower() for word in words]
    if lower[0] == "auth":
        return list(range(1 if len(words) != 3 else 2, len(words)))
    if lower[:2] == ["acl", "setuser"]:
        return [at for at in range(3, len(words)) if words[at].startswith((">", "<", "#", "!"))]
    if lower[0] in ("config", "sentinel") and "set" in lower[1:3]:
        return [at for at in range(3, len(words)) if names_a_password(words[at - 1])]
    first, distances = _LOGIN_OPTIONS.get(lower[0], (0, {}))
    # The last word may be a password whose user was forgotten.
    return [min(at + distances[word], len(words) - 1) for at, word in enumerate(lower[:-1])
            if at >= first and word in distances]


class Passwords:
    """The passwords that one run has used, and those of the environment.

    >>> known = Passwords()
    >>> known.add("open sesame")
    >>> known.mask("tried open%20sesame, and 'open ses…'")
    "tried (password), and '(password)'"
    """

    def __init__(self) -> None:
        self._spellings: set[str] = set()
        self._pattern: re.Pattern[str] | None = None
        for name, value in os.environ.items():
            if re.search(f"{_VARIABLE}$", name):
                self.add(value)
            elif in_url := _PLACES[0].search(value):
                self.add(urllib.parse.unquote(in_url["value"]))

    def add(self, password: str) -> None:
        """From now on it is masked, also where it is escaped or cut short."""
        if len(password) >= _MIN_LENGTH and password not in self._spellings:
            encoded = password.encode(errors="surrogateescape")
            self._spellings |= {password, repr(password)[1:-1], repr(encoded)[2:-1],
                                urllib.parse.quote(encoded, safe="")}
            self._pattern = None

    def _known(self) -> re.Pattern[str]:
        if self._pattern is None:
            beginnings = {f"{each[:end]}…" for each in self._spellings
                          for end in range(_MIN_LENGTH, min(len(each), 200))}
            # Where a password could be part of a longer word, only the whole word counts.
            self._pattern = re.compile("|".join(
                rf"(?<![A-Za-z]){each}(?![A-Za-z])" if each.isalpha() else re.escape(each)
                for each in sorted({MASK, *self._spellings, *beginnings},
                                   key=lambda each: (-len(each), each))))
        return self._pattern

    def mask(self, text: str) -> str:
        """The text without any password."""
        if any(each[:_MIN_LENGTH] in text for each in self._spellings):
            text = self._known().sub(MASK, text)
        return without_passwords(text)
