"""Validates the arguments of calls, and converts them to and from their wire form."""

import enum
import math
from collections.abc import Iterable, Iterator, Mapping, Set
from datetime import timedelta
from typing import Any, Final, Literal, TypeVar

from . import _wire as wire
from ._errors import CairnError

T = TypeVar("T", str, bytes)
Data = str | bytes | bytearray | memoryview
Duration = float | timedelta
WriteLevel = Literal["strong", "eventual"]
ReadLevel = Literal["strong", "eventual", "session"]
ScanLevel = Literal["strong", "eventual", "session", "one_moment"]

STRONG, EVENTUAL, SESSION, ONE_MOMENT = 1, 2, 3, 4
WRITE_LEVELS = {"strong": STRONG, "eventual": EVENTUAL}
READ_LEVELS = {**WRITE_LEVELS, "session": SESSION}
SCAN_LEVELS = {**READ_LEVELS, "one_moment": ONE_MOMENT}
MAX_SECONDS = 100 * 365 * 86400


class Unset(enum.Enum):
    """The default of a condition. With None, `if_value=get(key)` could drop the condition."""

    UNSET = enum.auto()


UNSET: Final = Unset.UNSET


def encode(data: Data, name: str) -> bytes:
    if isinstance(data, str):
        return data.encode()
    if isinstance(data, bytes | bytearray | memoryview):
        return bytes(data)
    raise TypeError(f"{name} must be str or bytes, not {type(data).__name__}")


def encode_keys(keys: Iterable[Data]) -> list[bytes]:
    if isinstance(keys, Data):
        raise TypeError("keys must be a collection of keys, not one key")
    return [encode(key, "key") for key in keys]


def encode_pairs(entries: Iterable[Any]) -> Iterator[tuple[bytes, bytes]]:
    expected = "entries must be a mapping or (key, value) pairs, but got a"
    if isinstance(entries, Data):
        raise TypeError(f"{expected} {type(entries).__name__}")
    for pair in entries.items() if isinstance(entries, Mapping) else entries:
        # These would unpack: into two characters, two field names, or in any order.
        if isinstance(pair, Data | Mapping | Set):
            raise TypeError(f"{expected} {type(pair).__name__} as a pair")
        key, value = pair
        yield encode(key, "key"), encode(value, "value")


def as_text(data: bytes, errors: str = "strict") -> str:
    try:
        return data.decode("utf-8", errors)
    except UnicodeDecodeError:
        raise CairnError("NOT_TEXT", "A key or value is not UTF-8: use client.binary.") from None


def as_bytes(data: bytes, errors: str = "strict") -> bytes:
    return data


def consistency(level: str, allowed: dict[str, int]) -> int:
    if level not in allowed:
        raise ValueError(f"level must be one of {list(allowed)}, not {level!r}")
    return allowed[level]


def integer(number: int, name: str, least: int = -(2**63)) -> int:
    if not isinstance(number, int) or isinstance(number, bool):
        raise TypeError(f"{name} must be int, not {type(number).__name__}")
    if not least <= number < 2**63:
        raise ValueError(f"{name} must be between {least} and 2**63 - 1, not {number}")
    return number


def seconds(duration: Duration, name: str, *, may_be_zero: bool = False) -> float:
    if isinstance(duration, timedelta):
        duration = duration.total_seconds()
    if not isinstance(duration, int | float) or isinstance(duration, bool):
        raise TypeError(f"{name} must be seconds or a timedelta, not {type(duration).__name__}")
    if not (0 < duration <= MAX_SECONDS or (may_be_zero and duration == 0)):
        raise ValueError(f"{name} must be positive and at most 100 years, not {duration} s")
    return duration


def ttl_millis(ttl: Duration | None) -> int:
    """Rounds up, because 0 means "never" on the wire."""
    return 0 if ttl is None else math.ceil(seconds(ttl, "ttl") * 1000)


def condition(
    version: int | Unset, value: Data | Unset, present: bool = False, absent: bool = False
) -> wire.Condition | None:
    given = []
    if version is not UNSET:
        given.append(wire.Condition(version=integer(version, "if_version", 0)))
    if value is not UNSET:
        given.append(wire.Condition(value=encode(value, "if_value")))
    if present:
        given.append(wire.Condition(present=True))
    if absent:
        given.append(wire.Condition(absent=True))
    if len(given) > 1:
        raise ValueError("a write takes at most one condition")
    return given[0] if given else None
