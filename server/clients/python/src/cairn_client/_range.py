"""Ranges of keys."""

from __future__ import annotations

from typing import NamedTuple

from . import _wire as wire
from ._arguments import Key, encode_key


class Range(NamedTuple):
    """The keys from `start` up to but excluding `end`. An empty end means no upper bound."""

    start: bytes
    end: bytes

    @staticmethod
    def of(prefix: Key, start: Key, end: Key) -> Range:
        common = encode_key(prefix, "prefix")
        bounds = Range(encode_key(start, "start"), encode_key(end, "end"))
        if bounds.end and bounds.start > bounds.end:
            raise ValueError("start must not be after end")
        if not common:
            return bounds
        if bounds.start or bounds.end:
            raise ValueError("give either a prefix, or a start and an end; a scan also has after")
        # No part begins with 0xff, but a longer text that has a zero byte goes on with it.
        return Range(
            common, common + b"\xff" if isinstance(prefix, tuple) else _end_of_prefix(common)
        )

    @staticmethod
    def to_clear(prefix: Key, start: Key, end: Key) -> Range:
        keys = Range.of(prefix, start, end)
        if not (prefix or (start and end)):
            raise ValueError("clear needs a prefix, or a start and an end; see also clear_all")
        return keys

    @staticmethod
    def through(first: bytes, last: bytes, max_key_bytes: int) -> Range:
        """Includes `last`. A bound may be no longer than a key."""
        return Range(first, last + b"\0" if len(last) < max_key_bytes else _end_of_prefix(last))

    def after(self, key: bytes, reverse: bool, max_key_bytes: int) -> Range:
        """Returns what a scan has left after a key. An empty key leaves everything."""
        if reverse or not key:
            return self.within(Range(b"", key))
        successor = Range.through(b"", key, max_key_bytes).end
        return self.within(Range(successor, b"")) if successor else Range(key, key)

    def is_empty(self) -> bool:
        return not self.has(self.start)

    def has(self, key: bytes) -> bool:
        return self.start <= key and (not self.end or key < self.end)

    def within(self, other: Range) -> Range:
        end = min(self.end or other.end, other.end or self.end)
        return Range(max(self.start, other.start), end)

    def without(self, other: Range) -> list[Range]:
        parts = []
        if other.start:
            parts.append(self.within(Range(b"", other.start)))
        if other.end:
            parts.append(self.within(Range(other.end, b"")))
        return [part for part in parts if not part.is_empty()]

    def to_wire(self) -> wire.KeyRange:
        return wire.KeyRange(start=self.start, end=self.end)


def _end_of_prefix(prefix: bytes) -> bytes:
    stem = prefix.rstrip(b"\xff")
    return stem[:-1] + bytes([stem[-1] + 1]) if stem else b""


def merged(ranges: list[Range]) -> list[Range]:
    """Joins the ranges that overlap or touch."""
    joined: list[Range] = []
    for each in sorted(ranges):
        if joined and (not joined[-1].end or each.start <= joined[-1].end):
            start, end = joined.pop()
            each = Range(start, end and each.end and max(end, each.end))
        joined.append(each)
    return joined
