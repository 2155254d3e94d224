"""Writes any number of keys, in requests that stay within the node's limits."""

from bisect import bisect_left
from collections.abc import Iterable, Iterator
from itertools import accumulate, count, islice

from . import _wire as wire
from ._arguments import STRONG
from ._calls import Calls, Limit
from ._errors import CairnError, PutAllError
from ._parallel import in_parallel

# The window is well within a shard's retry window, so a batch can be retried after a failover.
_WINDOW_ENTRIES, _WINDOW_BYTES = 4096, 4 << 20
_BATCH_ENTRIES, _BATCH_BYTES = 1000, 256 << 10
_ENTRY_BYTES = 100  # besides the key and the value
_REQUESTS_IN_FLIGHT = 32
# These say nothing about other entries.
_OF_THE_ENTRY = {
    "KEY_EMPTY",
    "KEY_TOO_LARGE",
    "VALUE_TOO_LARGE",
    "INVALID_TRANSACTION",
    "PERMISSION_DENIED",
}


class BulkWrite:
    """Writes one window of entries after the other, each as transactions within one shard.

    A transaction that is refused is sent again entry by entry, so a bad entry fails alone. Any
    other failure stops the requests that are not sent yet. Of a key's entries in a window only the
    last is sent, and counts for the others too, unless its value is refused.

    An entry is known by its index in the window, because an object for each would double the cost.
    """

    def __init__(self, calls: Calls, options: wire.PutRequest, limit: Limit) -> None:
        self._calls = calls
        self._options = options
        self._limit = limit
        self._failures: dict[int, CairnError] = {}  # by index
        self._unsent: CairnError | None = None
        self._input_error: Exception | None = None
        self._keys: list[bytes] = []
        self._values: list[bytes] = []
        self._sizes: list[int] = []
        self._replaced: dict[int, int] = {}  # an entry's predecessor with the same key
        self._to_send_alone: list[int] = []

    async def put_all(self, entries: Iterator[tuple[bytes, bytes]]) -> None:
        read, has_more = 0, True
        while has_more:
            has_more = self._read_window(entries)
            if self._keys:
                await self._write_window()
            if self._failures:
                failures = {read + index: error for index, error in self._failures.items()}
                raise PutAllError(read + len(self._keys), failures) from self._input_error
            read += len(self._keys)
        if self._input_error:
            raise self._input_error

    def _read_window(self, entries: Iterator[tuple[bytes, bytes]]) -> bool:
        """Returns False at the end. An error is raised once the entries before it are written."""
        keys, values, sizes = self._keys, self._values, self._sizes = [], [], []
        total = 0
        try:
            for key, value in islice(entries, _WINDOW_ENTRIES):
                keys.append(key)
                values.append(value)
                sizes.append(size := len(key) + len(value) + _ENTRY_BYTES)
                if (total := total + size) >= _WINDOW_BYTES:
                    return True
        except Exception as error:
            self._input_error = error
        return len(keys) == _WINDOW_ENTRIES

    async def _write_window(self) -> None:
        newest = dict(zip(self._keys, count()))
        self._replaced = _predecessors(self._keys) if len(newest) < len(self._keys) else {}
        try:
            limits = await self._calls.describe(self._limit())
        except CairnError as error:
            self._on_failure(newest.values(), error)
            return
        runtime, batches = self._calls.nodes.runtime, list(self._batches(newest, limits))
        while batches:
            await in_parallel(runtime, "put_all", _REQUESTS_IN_FLIGHT, batches, self._send)
            batches, self._to_send_alone = [[index] for index in self._to_send_alone], []

    def _batches(self, newest: dict[bytes, int], limits: wire.Limits) -> Iterator[list[int]]:
        """In key order, each batch ends with the entry that fills it, or with its shard."""
        is_strong = self._options.consistency == STRONG  # transactions always are
        max_count = min(_BATCH_ENTRIES, limits.max_keys_per_request) if is_strong else 1
        max_bytes = min(_BATCH_BYTES, limits.max_message_bytes // 4)
        keys = sorted(newest)
        indexes = list(map(newest.__getitem__, keys))
        bytes_before = list(accumulate(map(self._sizes.__getitem__, indexes), initial=0))
        start = 0
        while start < len(keys):
            end = min(start + max_count, bisect_left(bytes_before, bytes_before[start] + max_bytes))
            if shard_end := self._calls.nodes.offsets.shard_end(keys[start]):
                end = min(end, bisect_left(keys, shard_end))
            yield indexes[start:end]
            start = end

    async def _send(self, batch: list[int]) -> None:
        if self._unsent:
            self._on_failure(batch, self._unsent)
            return
        first = batch[0]
        try:
            if len(batch) == 1:
                request = wire.PutRequest(key=self._keys[first], value=self._values[first])
                request.MergeFrom(self._options)
                await self._calls.write(request, wire.PutResponse, self._limit())
            else:
                await self._calls.commit(self._transaction(batch), self._limit())
        except CairnError as error:
            if error.reason not in _OF_THE_ENTRY or error.outcome != "NOT_APPLIED":
                self._stop(batch, error)
            elif len(batch) > 1:
                self._to_send_alone.extend(batch)
            elif error.reason == "VALUE_TOO_LARGE" and first in self._replaced:
                self._failures[first] = error
                self._to_send_alone.append(self._replaced[first])
            else:
                self._on_failure(batch, error)
        except BaseException as error:
            self._stop(batch, CairnError("CANCELLED", f"Ended by {error!r}.", "UNKNOWN"))
            raise

    def _transaction(self, batch: list[int]) -> wire.TxnRequest:
        """Fills the messages in place, because a constructor would copy each of them twice."""
        ttl, keep = self._options.ttl_millis, self._options.keep_expiry
        request = wire.TxnRequest()
        keys, values, add = self._keys, self._values, request.writes.add
        for index in batch:
            put = add().put
            put.key, put.value = keys[index], values[index]
            if ttl or keep:
                put.ttl_millis, put.keep_expiry = ttl, keep
        return request

    def _stop(self, batch: list[int], error: CairnError) -> None:
        self._on_failure(batch, error)
        self._unsent = CairnError(error.reason, f"Not sent, after: {error.message}")

    def _on_failure(self, indexes: Iterable[int | None], error: CairnError) -> None:
        for index in indexes:
            while index is not None:
                self._failures[index] = error
                index = self._replaced.get(index)


def _predecessors(keys: list[bytes]) -> dict[int, int]:
    last: dict[bytes, int] = {}
    predecessors = {}
    for index, key in enumerate(keys):
        if key in last:
            predecessors[index] = last[key]
        last[key] = index
    return predecessors
