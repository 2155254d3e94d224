"""Serializable transactions with optimistic concurrency control."""

import inspect
import random
import re
from collections.abc import Callable
from time import monotonic
from typing import Generic, NamedTuple, TypeVar

from . import _wire as wire
from ._arguments import STRONG, Data, Duration, T, encode, integer, ttl_millis
from ._calls import Calls
from ._errors import CairnError
from ._range import Range

Result = TypeVar("Result")


class _Write(NamedTuple):
    """A buffered put (bytes), increment (int) or delete (None)."""

    change: bytes | int | None
    ttl_millis: int = 0
    keep_expiry: bool = False

    def applied_to(self, stored: bytes | None) -> bytes | None:
        return b"%d" % _sum(stored, self.change) if isinstance(self.change, int) else self.change

    def to_wire(self, key: bytes) -> wire.TxnWrite:
        change, ttl, keep = self
        if change is None:
            return wire.TxnWrite(delete=key)
        if isinstance(change, int):
            return wire.TxnWrite(increment=wire.TxnIncrement(key=key, delta=change, ttl_millis=ttl))
        return wire.TxnWrite(
            put=wire.TxnPut(key=key, value=change, ttl_millis=ttl, keep_expiry=keep)
        )


def _sum(number: bytes | int | None, delta: int) -> int:
    if not isinstance(number, bytes) or re.fullmatch(rb"[+-]?[0-9]{1,19}", number):
        total = int(number or 0) + delta
        if -(2**63) <= total < 2**63:
            return total
    raise CairnError("NOT_A_NUMBER", "The value or the sum is not a 64-bit integer.")


class Transaction(Generic[T]):
    """Reads see the store and the transaction's own writes, which are buffered until the commit.

    Use it only inside the function that `Client.transact` runs, and on that thread.
    """

    def __init__(self, calls: Calls, decode: Callable[[bytes], T]) -> None:
        self._calls = calls
        self._decode: Callable[[bytes], T] = decode
        self._reads: dict[bytes, wire.Value | None] = {}
        self._writes: dict[bytes, _Write] = {}
        self._scanned: list[Range] = []
        self._scan_offsets: list[wire.Seen] = []
        self._ended = False

    def get(self, key: Data) -> T | None:
        """Returns the key's value, or None if the key does not exist."""
        value = self._get(self._key(key))
        return None if value is None else self._decode(value)

    def exists(self, key: Data) -> bool:
        return self._get(self._key(key)) is not None

    def _get(self, key: bytes) -> bytes | None:
        own = self._writes.get(key)
        if own and not isinstance(own.change, int):
            return own.change
        if key not in self._reads:
            answer = self._calls.read(
                wire.GetRequest(key=key, consistency=STRONG), wire.GetResponse
            )
            self._reads[key] = answer.value if answer.HasField("value") else None
        found = self._reads[key]
        stored = None if found is None else found.data
        return own.applied_to(stored) if own else stored

    def scan(
        self,
        prefix: Data = "",
        *,
        start: Data = "",
        end: Data = "",
        limit: int | None = None,
        reverse: bool = False,
    ) -> list[tuple[T, T]]:
        """Returns (key, value) pairs. Changes beyond the last pair of a limit are no conflict."""
        self._require_open()
        keys = Range.of(prefix, start, end)
        if (limit is not None and integer(limit, "limit", 0) == 0) or keys.is_empty():
            return []
        own = {key: write for key, write in self._writes.items() if keys.has(key)}
        needed = limit and limit + sum(write.change is None for write in own.values())
        chunks = list(self._calls.scan(wire.ScanResponse, keys, reverse, needed, STRONG))
        stored = {entry.key: entry.value.data for chunk in chunks for entry in chunk.entries}
        deleted = {key for key, write in own.items() if write.change is None}
        found = sorted((stored.keys() | own.keys()) - deleted, reverse=reverse)[:limit]
        if len(found) == limit:
            keys = Range(found[-1], keys.end) if reverse else Range(keys.start, found[-1] + b"\0")
        self._scanned.append(keys)
        for chunk in chunks:
            if chunk.HasField("read"):
                self._note_scan(keys, chunk.read)
        pairs = []
        for key in found:
            value = own[key].applied_to(stored.get(key)) if key in own else stored[key]
            pairs.append((self._decode(key), self._decode(value or b"")))
        return pairs

    def _note_scan(self, keys: Range, read: wire.Seen) -> None:
        """A key must be unchanged since its first scan, and the node accepts no overlaps."""
        parts = [keys.within(Range(read.start, read.end))]
        for old in self._scan_offsets:
            parts = [rest for part in parts for rest in part.without(Range(old.start, old.end))]
        self._scan_offsets.extend(
            wire.Seen(
                shard=read.shard,
                epoch=read.epoch,
                offset=read.offset,
                start=part.start,
                end=part.end,
            )
            for part in parts
            if not part.is_empty()
        )

    def put(
        self, key: Data, value: Data, *, ttl: Duration | None = None, keep_expiry: bool = False
    ) -> None:
        self._buffer(self._key(key), _Write(encode(value, "value"), ttl_millis(ttl), keep_expiry))

    def delete(self, key: Data) -> None:
        self._buffer(self._key(key), _Write(None))

    def increment(self, key: Data, delta: int = 1, *, ttl: Duration | None = None) -> None:
        """Adds to a counter without reading it, so concurrent increments do not conflict."""
        raw = self._key(key)
        change: bytes | int = integer(delta, "delta")
        if own := self._writes.get(raw):
            total = _sum(own.change, delta)
            change = total if isinstance(own.change, int) else b"%d" % total
        self._buffer(raw, _Write(change, ttl_millis(ttl), keep_expiry=True))

    def _buffer(self, key: bytes, write: _Write) -> None:
        own = self._writes.get(key)
        if own and write.keep_expiry:  # keeps the expiry that the earlier write has left
            if own.change is None:
                write = write._replace(keep_expiry=False)
            else:
                write = own._replace(change=write.change)
        self._writes[key] = write

    def _key(self, key: Data) -> bytes:
        self._require_open()
        return encode(key, "key")

    def _require_open(self) -> None:
        if self._ended:
            raise RuntimeError("the transaction has ended: use it only inside its function")

    def _commit(self, guard: wire.TxnCheck | None) -> bool:
        """Returns False after a conflict."""
        if not (guard or self._writes or self._scanned or len(self._reads) > 1):
            return True
        checks = [guard] if guard else []
        for key, found in self._reads.items():
            same = wire.Condition(version=found.version) if found else wire.Condition(absent=True)
            checks.append(wire.TxnCheck(key=key, condition=same))
        answer = self._calls.commit(
            wire.TxnRequest(
                checks=checks,
                unchanged=[keys.to_wire() for keys in self._scanned],
                read=sorted(self._scan_offsets, key=lambda seen: seen.start),
                writes=[write.to_wire(key) for key, write in self._writes.items()],
            )
        )
        if guard and answer.failed_check == 1:
            raise CairnError("LOCK_LOST", "The lock is lost, so nothing was written.")
        return not answer.not_met


def transact(
    calls: Calls,
    decode: Callable[[bytes], T],
    work: Callable[[Transaction[T]], Result],
    guard: wire.TxnCheck | None,
) -> Result:
    if inspect.iscoroutinefunction(work) or inspect.isgeneratorfunction(work):
        raise TypeError("a transaction needs a plain function, not a coroutine or generator")
    deadline = monotonic() + calls.timeout
    conflicts = 0
    while True:
        began = monotonic()
        transaction = Transaction(calls, decode)
        try:
            result = work(transaction)
        except Exception as error:
            if isinstance(error, CairnError) and error.reason not in ("NOT_A_NUMBER", "NOT_TEXT"):
                raise
            # The exception counts only if the function has read a consistent state.
            transaction._writes.clear()
            if transaction._commit(None):
                raise
        else:
            if transaction._commit(guard):
                return result
        finally:
            transaction._ended = True
        conflicts += 1
        pause = random.random() * min(1.0, (monotonic() - began) * min(conflicts, 16))
        if monotonic() + pause >= deadline:
            raise CairnError(
                "TRANSACTION_CONFLICT",
                f"Others changed what the transaction had read, {conflicts} times in a row.",
            )
        calls.nodes.closed.wait(pause)
