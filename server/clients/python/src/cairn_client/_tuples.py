"""Keys that are tuples, in the encoding of FoundationDB's tuple layer. They sort as their parts."""

import re
from typing import Any

KeyTuple = tuple[Any, ...]

_BYTES, _TEXT, _ZERO = 0x01, 0x02, 0x14  # an integer of n bytes has the code _ZERO + n or _ZERO - n
_END_OF_STRING = re.compile(rb"\0(?!\xff)")


def pack_tuple(parts: KeyTuple) -> bytes:
    """Returns the key for a tuple of text, bytes and 64-bit integers."""
    if not isinstance(parts, tuple):
        raise TypeError(f"parts must be a tuple, not {type(parts).__name__}")
    return b"".join(map(_pack, parts))


def _pack(part: object) -> bytes:
    if isinstance(part, str):
        return b"%c%b\0" % (_TEXT, part.encode().replace(b"\0", b"\0\xff"))
    if isinstance(part, bytes | bytearray | memoryview):
        return b"%c%b\0" % (_BYTES, bytes(part).replace(b"\0", b"\0\xff"))
    if not isinstance(part, int) or isinstance(part, bool):
        raise TypeError(f"a part of a tuple must be str, bytes or int, not {type(part).__name__}")
    if not -(2**63) <= part < 2**63:
        raise ValueError(f"an integer in a tuple must be between -2**63 and 2**63 - 1, not {part}")
    size = (part.bit_length() + 7) // 8
    if part < 0:
        return b"%c%b" % (_ZERO - size, (part + (1 << 8 * size) - 1).to_bytes(size, "big"))
    return b"%c%b" % (_ZERO + size, part.to_bytes(size, "big"))


def unpack_tuple(key: bytes) -> KeyTuple:
    """The reverse of `pack_tuple`. Raises ValueError for bytes that it would not have returned."""
    if not isinstance(key, bytes | bytearray | memoryview):
        raise TypeError(f"key must be bytes, not {type(key).__name__}")
    parts, rest = leading_parts(bytes(key))
    if rest:
        raise ValueError(f"the key is not a tuple from its byte {len(key) - len(rest)} on")
    return parts


def leading_parts(key: bytes) -> tuple[KeyTuple, bytes]:
    """Returns the whole parts with which a key begins, and the bytes after them."""
    parts, at = [], 0
    try:
        while at < len(key):
            part, at = _unpack(key, at)
            parts.append(part)
    except ValueError:
        pass
    return tuple(parts), key[at:]


def _unpack(key: bytes, at: int) -> tuple[str | bytes | int, int]:
    """Returns the part at an index, and the index of the next part."""
    code = key[at]
    if code in (_BYTES, _TEXT) and (end := _END_OF_STRING.search(key, at + 1)):
        data = key[at + 1 : end.start()].replace(b"\0\xff", b"\0")
        return data.decode() if code == _TEXT else data, end.end()
    size = abs(code - _ZERO)
    number = int.from_bytes(key[at + 1 : at + 1 + size], "big")
    if code < _ZERO:
        number -= (1 << 8 * size) - 1
    if _pack(number) != key[at : at + 1 + size]:  # of another type, cut short, or padded
        raise ValueError
    return number, at + 1 + size
