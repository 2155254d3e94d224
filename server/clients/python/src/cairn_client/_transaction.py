"""Serializable transactions with optimistic concurrency control."""

from __future__ import annotations

import random
import re
import sys
from asyncio import CancelledError
from collections.abc import Awaitable, Callable, Iterable
from time import monotonic
from typing import TYPE_CHECKING, Any, Generic, NamedTuple, TypeVar, overload

from . import _wire as wire
from ._arguments import (
    STRONG,
    Data,
    Duration,
    Key,
    T,
    encode,
    encode_after,
    encode_key,
    encode_keys,
    flag,
    integer,
    key_decoder,
    ttl_millis,
)
from ._background import Background
from ._calls import Calls, Limit
from ._errors import CairnError
from ._multi_get import multi_get, with_versions
from ._operations import Handle, Operations
from ._range import Range, merged
from ._scan import Chunks
from ._tuples import KeyTuple
from ._turns import Subject, Turn

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from ._arguments import PageOptions

Result = TypeVar("Result")
# These may come from an inconsistent read, like the function's own exceptions.
_OF_THE_DATA = {"NOT_A_NUMBER", "NOT_TEXT", "NOT_A_TUPLE"}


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


class Transaction(Handle, Generic[T]):
    """Reads see the store and the transaction's own writes, which are buffered until the commit.

    So only reads are awaited. Use it only inside the function that `Client.transact` runs.
    """

    def __init__(
        self, calls: Calls, decode: Callable[[bytes], T], limit: Limit, turn: Turn
    ) -> None:
        self._calls = calls
        self._decode: Callable[[bytes], T] = decode
        self._limit = limit
        self._turn = turn
        self._reads: dict[bytes, wire.Value | None] = {}
        self._writes: dict[bytes, _Write] = {}
        self._cleared: list[Range] = []  # before all of the writes
        self._scanned: list[Range] = []
        self._asked: list[Range] = []  # the scans' ranges, wherever their limits have ended them
        self._conflict: Subject | None = None
        self._scan_offsets: list[tuple[Range, wire.Seen]] = []
        self._operations = Operations()

    async def get(self, key: Key) -> T | None:
        """Returns the key's value, or None if the key does not exist."""
        value = await self._get(self._key(key))
        return None if value is None else self._decode(value)

    async def exists(self, key: Key) -> bool:
        return await self._get(self._key(key)) is not None

    async def multi_get(self, keys: Iterable[Key]) -> list[T | None]:
        """Like `get` for each key, but with few requests."""
        with self._operations.read():
            raw = encode_keys(keys)
            unread = [key for key in dict.fromkeys(raw) if self._must_read(key)]
            values = await self._turn.read(
                unread, lambda: multi_get(self._calls, unread, STRONG, self._limit, with_versions)
            )
        for key, value in zip(unread, values, strict=True):
            self._note_read(key, value)
        return [await self.get(key) for key in raw]

    async def _get(self, key: bytes) -> bytes | None:
        if self._must_read(key):
            request = wire.GetRequest(key=key, consistency=STRONG)
            with self._operations.read():
                answer = await self._turn.read(
                    [key], lambda: self._calls.read(request, wire.GetResponse, self._limit())
                )
            self._note_read(key, answer.value if answer.HasField("value") else None)
        own, found = self._writes.get(key), self._reads.get(key)
        stored = None if found is None or self._is_cleared(key) else found.data
        return own.applied_to(stored) if own else stored

    def _must_read(self, key: bytes) -> bool:
        own = self._writes.get(key)
        is_known = key in self._reads or self._is_cleared(key)
        return not is_known and (own is None or isinstance(own.change, int))

    def _is_cleared(self, key: bytes) -> bool:
        return any(keys.has(key) for keys in self._cleared)

    def _note_read(self, key: bytes, value: wire.Value | None) -> None:
        self._operations.require_open()
        self._reads.setdefault(key, value)  # concurrent reads of a key must agree

    @overload
    async def scan(
        self, prefix: Data = "", **options: Unpack[PageOptions[Data]]
    ) -> list[tuple[T, T]]: ...
    @overload
    async def scan(
        self, prefix: KeyTuple = (), **options: Unpack[PageOptions[KeyTuple]]
    ) -> list[tuple[KeyTuple, T]]: ...
    async def scan(
        self,
        prefix: Key = "",
        *,
        start: Key = "",
        end: Key = "",
        after: Key | None = None,
        limit: int | None = None,
        reverse: bool = False,
    ) -> list[tuple[Any, T]]:
        """Returns (key, value) pairs. Changes beyond the last pair of a limit are no conflict."""
        self._operations.require_open()
        asked, last = Range.of(prefix, start, end), encode_after(after)
        reverse = flag(reverse, "reverse")
        if (limit is not None and integer(limit, "limit", 0) == 0) or asked.is_empty():
            return []
        with self._operations.read():
            max_key_bytes = (await self._calls.describe(self._limit())).max_key_bytes
            keys = asked.after(last, reverse, max_key_bytes)
            if keys.is_empty():
                return []
            own = {key: write for key, write in self._writes.copy().items() if keys.has(key)}
            needed = limit and limit + sum(write.change is None for write in own.values())
            stored, offsets = await self._turn.read(
                [asked], lambda: self._stored(keys, reverse, needed)
            )
        self._operations.require_open()
        deleted = {key for key, write in own.items() if write.change is None}
        found = sorted((stored.keys() | own.keys()) - deleted, reverse=reverse)[:limit]
        if len(found) == limit and reverse:
            keys = Range(found[-1], keys.end)
        elif len(found) == limit:
            keys = keys.within(Range.through(b"", found[-1], max_key_bytes))
        self._asked.append(asked)
        self._scanned.append(keys)
        self._scan_offsets += [(keys, read) for read in offsets]
        decode_key = key_decoder(self._decode, prefix, start, end, after)
        pairs = []
        for key in found:
            value = own[key].applied_to(stored.get(key)) if key in own else stored[key]
            pairs.append((decode_key(key), self._decode(value or b"")))
        return pairs

    async def _stored(
        self, keys: Range, reverse: bool, needed: int | None
    ) -> tuple[dict[bytes, bytes], list[wire.Seen]]:
        """Returns the entries that the transaction has not cleared, and how far they were read."""
        hidden = [each for each in self._cleared if not each.within(keys).is_empty()]
        count = None if hidden else needed  # a clear may hide any number of entries
        scan = Chunks(
            self._calls, wire.ScanResponse, keys, b"", reverse, count, STRONG, self._limit
        )
        stored: dict[bytes, bytes] = {}
        offsets = []
        while not (needed and len(stored) >= needed) and (chunk := await scan.next()) is not None:
            for entry in chunk.entries:
                if not (hidden and any(each.has(entry.key) for each in hidden)):
                    stored[entry.key] = entry.value.data
            if chunk.HasField("read"):
                offsets.append(chunk.read)
        scan.close()
        return stored, offsets

    def put(
        self, key: Key, value: Data, *, ttl: Duration | None = None, keep_expiry: bool = False
    ) -> None:
        write = _Write(encode(value, "value"), ttl_millis(ttl), keep_expiry)
        with self._operations.mutex:
            self._buffer(self._key(key), write)

    def delete(self, key: Key) -> None:
        with self._operations.mutex:
            self._buffer(self._key(key), _Write(None))

    def clear(self, prefix: Key = "", *, start: Key = "", end: Key = "") -> None:
        """Deletes the keys with a prefix, or from `start` up to but excluding `end`."""
        keys = Range.to_clear(prefix, start, end)
        with self._operations.mutex:
            self._operations.require_open()
            if not keys.is_empty():
                self._cleared = merged([*self._cleared, keys])
                self._writes = {key: own for key, own in self._writes.items() if not keys.has(key)}

    def increment(self, key: Key, delta: int = 1, *, ttl: Duration | None = None) -> None:
        """Adds to a counter without reading it, so concurrent increments do not conflict."""
        change: bytes | int = integer(delta, "delta")
        with self._operations.mutex:
            raw = self._key(key)
            if own := self._own_write(raw):
                total = _sum(own.change, delta)
                change = total if isinstance(own.change, int) else b"%d" % total
            self._buffer(raw, _Write(change, ttl_millis(ttl), keep_expiry=True))

    def _buffer(self, key: bytes, write: _Write) -> None:
        own = self._own_write(key)
        if own and write.keep_expiry:  # keeps the expiry that the earlier write has left
            if own.change is None:
                write = write._replace(keep_expiry=False)
            else:
                write = own._replace(change=write.change)
        self._writes[key] = write

    def _own_write(self, key: bytes) -> _Write | None:
        return self._writes.get(key) or (_Write(None) if self._is_cleared(key) else None)

    def _key(self, key: Key) -> bytes:
        self._operations.require_open()
        return encode_key(key)

    async def _commit(self, guard: wire.TxnCheck | None) -> bool:
        """Returns False after a conflict."""
        self._operations.has_ended = True
        if not (guard or self._writes or self._cleared or self._scanned or len(self._reads) > 1):
            return True
        checks = [guard] if guard else []
        for key, found in self._reads.items():
            same = wire.Condition(version=found.version) if found else wire.Condition(absent=True)
            checks.append(wire.TxnCheck(key=key, condition=same))
        request = wire.TxnRequest(
            checks=checks,
            unchanged=[keys.to_wire() for keys in merged(self._scanned)],
            read=self._oldest_scan_offsets(),
            writes=[wire.TxnWrite(clear=keys.to_wire()) for keys in self._cleared]
            + [write.to_wire(key) for key, write in self._writes.items()],
        )
        changed: list[Range] = [keys for keys in self._asked if any(map(keys.has, self._writes))]
        self._turn.before_commit({*(self._reads.keys() & self._writes.keys()), *changed})
        answer = await self._calls.commit(request, self._limit())
        if guard and answer.failed_check == 1:
            raise CairnError("LOCK_LOST", "The lock is lost, so nothing was written.")
        if 0 < answer.failed_check <= len(checks):
            self._conflict = checks[answer.failed_check - 1].key
        elif self._asked:
            self._conflict = (changed or self._asked)[0]
        return not answer.not_met

    def _oldest_scan_offsets(self) -> list[wire.Seen]:
        """A key must be unchanged since its first scan, and the node accepts no overlaps."""
        offsets: list[wire.Seen] = []
        for keys, read in sorted(self._scan_offsets, key=lambda scan: scan[1].offset):
            parts = [keys.within(Range(read.start, read.end))]
            for old in offsets:
                parts = [rest for part in parts for rest in part.without(Range(old.start, old.end))]
            offsets += [
                wire.Seen(
                    shard=read.shard,
                    epoch=read.epoch,
                    offset=read.offset,
                    start=part.start,
                    end=part.end,
                )
                for part in parts
                if not part.is_empty()
            ]
        return sorted(offsets, key=lambda seen: seen.start)


async def transact(
    calls: Calls,
    decode: Callable[[bytes], T],
    work: Callable[[Transaction[T]], Awaitable[Result]],
    guard: wire.TxnCheck | None,
    limit: Limit,
) -> Result:
    turn, has_failed = Turn(calls.turns(), limit()), False
    try:
        return await _run_until_committed(calls, decode, work, guard, limit, turn)
    except (CairnError, CancelledError):  # unlike the function's own exception, this is no progress
        has_failed = True
        raise
    finally:
        turn.end(has_failed=has_failed)


async def _run_until_committed(
    calls: Calls,
    decode: Callable[[bytes], T],
    work: Callable[[Transaction[T]], Awaitable[Result]],
    guard: wire.TxnCheck | None,
    limit: Limit,
    turn: Turn,
) -> Result:
    conflicts = 0
    while True:
        began = monotonic()
        transaction = Transaction(calls, decode, limit, turn)
        operations, references = transaction._operations, sys.getrefcount(transaction)
        background = Background()
        try:
            with background:
                result = await work(transaction)
        except Exception as error:
            if isinstance(error, CairnError) and error.reason not in _OF_THE_DATA:
                raise
            # The exception counts only if the function has read a consistent state.
            operations.end(None)
            transaction._writes, transaction._cleared = {}, []
            if await transaction._commit(None):
                raise
        else:
            # Usually nothing refers to the transaction any more, so nothing can use it later.
            if sys.getrefcount(transaction) > references:
                operations.end(result)
                await calls.nodes.runtime.mailbox().get(0)  # lets the function's tasks start
                operations.note_forgotten(work)
                operations.note_background(background.unfinished())
            operations.require_complete()
            if await transaction._commit(guard):
                return result
        finally:
            operations.has_ended = True
        conflicts += 1
        pause = random.random() * min(1.0, (monotonic() - began) * min(conflicts, 16))
        if monotonic() + pause >= turn.deadline:
            raise CairnError(
                "TRANSACTION_CONFLICT",
                f"Others changed what the transaction had read, {conflicts} times in a row.",
            )
        if not await turn.after_conflict(transaction._conflict):  # so it is with another client
            await calls.nodes.pause(pause)
