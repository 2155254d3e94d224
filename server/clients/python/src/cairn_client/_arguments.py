"""Validates the arguments of calls, and converts them to and from their wire form."""

import contextlib
import enum
import math
from collections.abc import Callable, Iterable, Iterator, Mapping, Set
from datetime import timedelta
from typing import TYPE_CHECKING, Any, Final, Generic, Literal, TypeVar

from . import _wire as wire
from ._errors import CairnError
from ._tuples import KeyTuple, leading_parts, pack_tuple

T = TypeVar("T", str, bytes)
Data = str | bytes | bytearray | memoryview
Key = Data | KeyTuple
Duration = float | timedelta
WriteLevel = Literal["strong", "eventual"]
ReadLevel = Literal["strong", "eventual", "session"]
ScanLevel = Literal["strong", "eventual", "session", "one_moment"]

STRONG, EVENTUAL, SESSION, ONE_MOMENT = 1, 2, 3, 4
WRITE_LEVELS = {"strong": STRONG, "eventual": EVENTUAL}
READ_LEVELS = {**WRITE_LEVELS, "session": SESSION}
SCAN_LEVELS = {**READ_LEVELS, "one_moment": ONE_MOMENT}
_BYTES = (bytes, bytearray, memoryview)
MAX_SECONDS = 100 * 365 * 86400


if TYPE_CHECKING:  # for overloads; at run time this would need Python 3.11
    from typing_extensions import TypedDict

    K = TypeVar("K")

    class Bounds(TypedDict, Generic[K], total=False):
        start: K
        end: K

    class PageOptions(Bounds[K], total=False):
        after: K | None
        limit: int | None
        reverse: bool

    class ScanOptions(PageOptions[K], total=False):
        level: ScanLevel
        timeout: Duration | None

    class WatchOptions(Bounds[K], total=False):
        snapshot: bool
        cursor: bytes | None
        timeout: Duration | None


class Unset(enum.Enum):
    """The default of a condition. With None, `if_value=get(key)` could drop the condition."""

    UNSET = enum.auto()


UNSET: Final = Unset.UNSET


def encode(data: Data, name: str) -> bytes:
    if isinstance(data, str):
        return data.encode()
    if isinstance(data, _BYTES):
        return bytes(data)
    raise TypeError(f"{name} must be str or bytes, not {type(data).__name__}")


def encode_key(key: Key, name: str = "key") -> bytes:
    if isinstance(key, str):
        return key.encode()
    if isinstance(key, _BYTES):
        return bytes(key)
    if isinstance(key, tuple):
        return pack_tuple(key)
    raise TypeError(f"{name} must be str, bytes or a tuple, not {type(key).__name__}")


def encode_after(after: Key | None) -> bytes:
    """None stands for the first page, so that a loop over pages needs no special case."""
    return b"" if after is None else encode_key(after, "after")


def encode_keys(keys: Iterable[Key]) -> list[bytes]:
    if isinstance(keys, Data):
        raise TypeError("keys must be a collection of keys, not one key")
    return [key.encode() if type(key) is str else encode_key(key) for key in keys]


def encode_pairs(entries: Iterable[Any]) -> Iterator[tuple[bytes, bytes]]:
    expected = "entries must be a mapping or (key, value) pairs, but got a"
    if isinstance(entries, Data):
        raise TypeError(f"{expected} {type(entries).__name__}")
    for pair in entries.items() if isinstance(entries, Mapping) else entries:
        # These would unpack: into two characters, two field names, or in any order.
        if type(pair) is not tuple and isinstance(pair, Data | Mapping | Set):
            raise TypeError(f"{expected} {type(pair).__name__} as a pair")
        key, value = pair
        yield (
            key.encode() if type(key) is str else encode_key(key),
            value if type(value) is bytes else encode(value, "value"),
        )


def as_text(data: bytes, errors: str = "strict") -> str:
    try:
        return data.decode("utf-8", errors)
    except UnicodeDecodeError:
        raise CairnError("NOT_TEXT", "A key or value is not UTF-8: use client.binary.") from None


def as_bytes(data: bytes, errors: str = "strict") -> bytes:
    return data


def decode_all(decode: Callable[..., T], values: list[Any]) -> list[T | None]:
    """Like `decode` for each value that is not None, without a call for each."""
    if decode is as_text:
        with contextlib.suppress(UnicodeDecodeError):
            return [None if value is None else value.decode() for value in values]
    if decode is as_bytes:
        return values
    return [None if value is None else decode(value) for value in values]


def as_tuple(data: bytes, errors: str = "strict") -> KeyTuple:
    parts, rest = leading_parts(data)
    if rest and errors == "strict":
        raise CairnError("NOT_A_TUPLE", f"The key {data[:100]!r} is not a tuple: ask with bytes.")
    return parts


def key_decoder(decode: Callable[..., T], *given: Key | None) -> Callable[..., Any]:
    """A call that names its keys with tuples returns them as tuples."""
    return as_tuple if any(isinstance(each, tuple) for each in given) else decode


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


def flag(value: bool, name: str) -> bool:
    if value not in (True, False, None):
        raise TypeError(f"{name} must be bool, not {type(value).__name__}")
    return bool(value)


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
