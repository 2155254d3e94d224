"""Ranges of keys."""

from __future__ import annotations

from typing import NamedTuple

from . import _wire as wire
from ._arguments import Data, encode


class Range(NamedTuple):
    """The keys from `start` up to but excluding `end`. An empty end means no upper bound."""

    start: bytes
    end: bytes

    @staticmethod
    def of(prefix: Data, start: Data, end: Data) -> Range:
        common = encode(prefix, "prefix")
        bounds = Range(encode(start, "start"), encode(end, "end"))
        if bounds.end and bounds.start > bounds.end:
            raise ValueError("start must not be after end")
        if not common:
            return bounds
        if bounds.start or bounds.end:
            raise ValueError("give either a prefix, or a start and an end")
        stem = common.rstrip(b"\xff")
        return Range(common, stem[:-1] + bytes([stem[-1] + 1]) if stem else b"")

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
