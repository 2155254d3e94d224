"""The log offsets that a client has seen, by key range, for write ids and session reads."""

import threading
from bisect import bisect_left, bisect_right
from collections.abc import Iterable
from dataclasses import dataclass
from time import monotonic

from . import _wire as wire
from ._range import Range

# An older offset may have left the shard's retry window. It would still be safe to use, but a write
# whose first response is lost would end with an unknown outcome.
_FRESH_SECONDS = 0.5
_UNKNOWN_SHARD = 2**31 - 1


@dataclass(slots=True)
class _Shard:
    keys: Range
    number: int
    epoch: int
    # The highest (offset, epoch, shard) of any response about these keys, from whichever shard.
    seen: tuple[int, int, int] = (0, 0, 0)
    # A high watermark of exactly this shard and epoch. A shard's keys change only with its epoch.
    write_offset: int = 0
    fresh_until: float = 0.0


class Offsets:
    """One row for each shard of the latest description of the cluster. Thread-safe."""

    def __init__(self) -> None:
        self.outdated = False
        self._mutex = threading.Lock()
        # Replaced as a whole, so that readers need no lock.
        self._table = ([b""], [_Shard(Range(b"", b""), _UNKNOWN_SHARD, 0)])

    def on_description(self, described: Iterable[wire.ShardDescription]) -> None:
        ordered = sorted(described, key=lambda each: each.start)
        starts = [each.start for each in ordered]
        with self._mutex:
            shards = []
            for each, end in zip(ordered, [*starts[1:], b""], strict=True):
                keys = Range(each.start, end)
                seen = max((old.seen for old in self._overlapping(keys)), default=(0, 0, 0))
                shards.append(_Shard(keys, each.shard, each.epoch, seen))
            self._table = (starts, shards)
            self.outdated = False

    def on_response(self, key: bytes, header: wire.ResponseHeader, from_leader: bool) -> None:
        seen = (header.offset, header.epoch, header.shard)
        with self._mutex:
            self._advance(self._shard_of(key), seen, from_leader)

    def on_range(self, keys: wire.Seen, position: wire.Seen | wire.ResponseHeader) -> None:
        with self._mutex:
            for shard in self._overlapping(Range(keys.start, keys.end)):
                self._advance(shard, (position.offset, position.epoch, position.shard), False)

    def on_change(self, keys: Range, version: int) -> None:
        """Keeps later session reads from being older than a change that a watch has returned."""
        with self._mutex:
            for shard in self._overlapping(keys):
                shard.seen = max(shard.seen, (version + 1, 0, _UNKNOWN_SHARD))

    def _advance(self, shard: _Shard, seen: tuple[int, int, int], from_leader: bool) -> None:
        if seen > shard.seen:
            shard.seen = seen
        offset, epoch, number = seen
        if number != shard.number or epoch != shard.epoch:
            self.outdated = True
        elif from_leader:
            shard.write_offset = offset
            shard.fresh_until = monotonic() + _FRESH_SECONDS

    def shard_end(self, key: bytes) -> bytes:
        return self._shard_of(key).keys.end

    def for_write(self, key: bytes) -> int | None:
        shard = self._shard_of(key)
        return shard.write_offset if monotonic() < shard.fresh_until else None

    def for_session(self, keys: Range) -> list[wire.Seen]:
        bounds = []
        for shard in self._overlapping(keys):
            offset, epoch, number = shard.seen
            start, end = shard.keys.within(keys)
            if offset:
                bounds.append(
                    wire.Seen(shard=number, epoch=epoch, offset=offset, start=start, end=end)
                )
        return bounds

    def _shard_of(self, key: bytes) -> _Shard:
        starts, shards = self._table
        return shards[bisect_right(starts, key) - 1]

    def _overlapping(self, keys: Range) -> list[_Shard]:
        starts, shards = self._table
        end = bisect_left(starts, keys.end) if keys.end else len(starts)
        return shards[bisect_right(starts, keys.start) - 1 : end]
