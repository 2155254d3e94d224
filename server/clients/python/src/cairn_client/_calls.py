"""Reads and idempotent writes, in terms of wire messages."""

import itertools
from collections.abc import Awaitable, Callable
from functools import partial
from time import monotonic
from typing import TypeVar

from google.protobuf.message import Message

from . import _forks as forks
from . import _wire as wire
from ._arguments import EVENTUAL, SESSION, STRONG, Duration, seconds
from ._attempts import Attempts
from ._budget import RetryBudget
from ._connection import Connection, R
from ._errors import CairnError
from ._nodes import Nodes
from ._range import Range
from ._runtime import Item, Runtime
from ._turns import Turns
from ._window import ClientTimeout, Window

Write = wire.PutRequest | wire.DeleteRequest | wire.IncrementRequest | wire.SetExpiryRequest
Read = TypeVar("Read", wire.GetResponse, wire.ExistsResponse)
Written = TypeVar(
    "Written", wire.PutResponse, wire.DeleteResponse, wire.IncrementResponse, wire.SetExpiryResponse
)
# Returns the seconds that the next request of a call may take, with its retries.
Limit = Callable[[], float]


class Calls:
    """Sends requests until they succeed, and notes the offsets of the responses. Thread-safe."""

    def __init__(self, nodes: Nodes, timeout: float) -> None:
        self.nodes = nodes
        self.timeout: float = ClientTimeout(timeout)
        self.value_bytes = 0  # the mean of the latest answer to a MultiGet
        self._offsets = nodes.offsets
        self._budget = RetryBudget()
        self._sequence = itertools.count(1)
        # By kind and level. In an outage one kind of call may hang while the others still work.
        self._windows: dict[tuple[bool, int], Window] = {}
        self._turns = Turns(nodes.runtime)
        self._loop: object = None

    def __del__(self) -> None:
        self.nodes.is_closed = True  # the program has dropped the client, so its connections end

    def seconds(self, timeout: Duration | None) -> float:
        return self.timeout if timeout is None else seconds(timeout, "timeout")

    def limit(self, timeout: Duration | None) -> Limit:
        """The client's timeout applies to each request, but a call's own to all together."""
        if timeout is None:
            return lambda: self.timeout
        deadline = monotonic() + seconds(timeout, "timeout")

        def left() -> float:
            if (rest := deadline - monotonic()) <= 0:
                raise CairnError("DEADLINE_EXCEEDED", "The call has used up its timeout.")
            return rest

        return left

    async def describe(self, timeout: float) -> wire.Limits:
        """Makes sure that the shards and the node's limits are known."""
        attempts = Attempts(self.nodes, timeout)
        while True:
            try:
                return (await attempts.connect()).limits
            except CairnError as error:
                attempts.on_failure(error)

    async def read(
        self, request: wire.GetRequest | wire.ExistsRequest, response: type[Read], timeout: float
    ) -> Read:
        key, level = request.key, request.consistency
        if level == SESSION:
            request.seen.extend(self._seen_through(key, key))
        answer = response.FromString(await self._repeat(request, response, timeout))
        self._offsets.on_response(key, answer.header, level == STRONG)
        return answer

    async def multi_get(self, keys: list[bytes], level: int, timeout: float) -> bytes:
        """Returns the serialized response, whose offsets the caller must note."""
        request = wire.MultiGetRequest(keys=keys, consistency=level)
        if level == SESSION:
            request.seen.extend(self._seen_through(min(keys), max(keys)))
        return await self._repeat(request, wire.MultiGetResponse, timeout)

    async def page(self, request: wire.PageRequest, timeout: float) -> wire.PageResponse | None:
        """Returns None if it takes a scan: the entries are too large, or a node is too old."""
        try:
            return wire.PageResponse.FromString(
                await self._repeat(request, wire.PageResponse, timeout)
            )
        except CairnError as error:
            if error.reason in ("ANSWER_TOO_LARGE", "UNIMPLEMENTED", "INVALID_OPERATION"):
                return None
            raise

    def _seen_through(self, first: bytes, last: bytes) -> list[wire.Seen]:
        keys = Range.through(first, last, self.nodes.limits.max_key_bytes)
        return self._offsets.for_session(keys)

    def turns(self) -> Turns:
        self._enter()
        return self._turns

    def _enter(self) -> Runtime:
        forks.require_usable()
        runtime = self.nodes.runtime
        if (loop := runtime.enter()) is not self._loop:  # a closed loop's calls never leave
            self._loop, self._windows, self._turns = loop, {}, Turns(runtime)
        return runtime

    async def _queue(
        self,
        request: Message,
        timeout: float,
        send: Callable[[Attempts], Awaitable[Item]],
        *,
        is_write: bool,
    ) -> Item:
        runtime = self._enter()
        kind = is_write, getattr(request, "consistency", STRONG)
        window = self._windows.get(kind) or self._windows.setdefault(kind, Window(runtime))
        return await window.run(
            request.ByteSize(),
            timeout,
            lambda left: send(Attempts(self.nodes, left, self._budget, is_write=is_write)),
        )

    async def _repeat(self, request: Message, response: type[R], timeout: float) -> bytes:
        async def send(attempts: Attempts) -> bytes:
            while True:
                try:
                    connection = await attempts.connect()
                    answer = await connection.call_unparsed(request, response, attempts.timeout)
                except CairnError as error:
                    if response is wire.PageResponse and error.reason == "UNIMPLEMENTED":
                        raise  # the connection is still good for a scan
                    attempts.on_failure(error)
                else:
                    self._budget.on_success()
                    return answer

        return await self._queue(request, timeout, send, is_write=False)

    async def write(
        self, request: Write, response: type[Written], timeout: float, *, is_urgent: bool = False
    ) -> Written:
        """An urgent write bypasses the queue and the budget, so a busy client keeps its locks."""
        send = partial(self._apply_once, request.key, request, response)
        if is_urgent:
            answer = await send(Attempts(self.nodes, timeout))
        else:
            answer = await self._queue(request, timeout, send, is_write=True)
        self._offsets.on_response(request.key, answer.header, True)
        return answer

    async def commit(self, request: wire.TxnRequest, timeout: float) -> wire.TxnResponse:
        if request.writes:
            send = partial(self._apply_once, _deciding_key(request), request, wire.TxnResponse)
            answer = await self._queue(request, timeout, send, is_write=True)
        else:
            answer = wire.TxnResponse.FromString(
                await self._repeat(request, wire.TxnResponse, timeout)
            )
        for seen in answer.seen:
            self._offsets.on_range(seen, seen)
        return answer

    async def _apply_once(
        self, key: bytes, request: Write | wire.TxnRequest, response: type[R], attempts: Attempts
    ) -> R:
        """Once an attempt may have been applied, the write id's offset must never change."""
        write_id = request.write_id
        write_id.sequence = next(self._sequence)
        offset_refused = False
        while True:
            sent = False
            try:
                connection = await attempts.connect()
                if not connection.has_bounds and _has_bounds(request):  # it might ignore them
                    message = f"try_increment needs Cairn 0.8: upgrade {connection.endpoint}."
                    raise CairnError("UNIMPLEMENTED", message)
                if attempts.maybe_applied:
                    write_id.attempt += 1
                else:
                    offset = None if offset_refused else self._offsets.for_write(key)
                    if offset is None:
                        # An eventual write must work while strong reads do not.
                        weak = getattr(request, "consistency", STRONG) == EVENTUAL
                        level = EVENTUAL if weak and not offset_refused else STRONG
                        offset = await self._fetch_offset(connection, key, level, attempts.timeout)
                        attempts.timeout = min(attempts.timeout, attempts.left())
                    write_id.client_id = self.nodes.client_id
                    write_id.seen_offset = offset
                    write_id.attempt = 1
                sent = True
                answer = await connection.call(request, response, attempts.timeout)
            except CairnError as error:
                attempts.maybe_applied |= sent and error.outcome != "NOT_APPLIED"
                offset_refused = error.reason == "SEEN_OFFSET_TOO_OLD"
                attempts.on_failure(
                    error, repeatable=not (offset_refused and attempts.maybe_applied)
                )
            else:
                self._budget.on_success()
                return answer

    async def _fetch_offset(
        self, connection: Connection, key: bytes, level: int, timeout: float
    ) -> int:
        request = wire.ExistsRequest(key=key, consistency=level)
        header = (await connection.call(request, wire.ExistsResponse, timeout)).header
        self._offsets.on_response(key, header, level == STRONG)
        return header.offset

    async def clear(self, keys: Range, level: int, limit: Limit) -> None:
        """Prefers a transaction, because Clear has no write id."""
        if level == STRONG:
            try:
                write = wire.TxnWrite(clear=keys.to_wire())
                await self.commit(wire.TxnRequest(writes=[write]), limit())
                return
            except CairnError as error:
                clear_may_work = error.reason in ("INVALID_TRANSACTION", "DISK_FULL")
                if not clear_may_work or error.outcome != "NOT_APPLIED":
                    raise
        request = wire.ClearRequest(range=keys.to_wire(), consistency=level)
        for seen in (await self._clear_without_id(request, limit())).seen:
            self._offsets.on_range(seen, seen)

    async def _clear_without_id(
        self, request: wire.ClearRequest, timeout: float
    ) -> wire.ClearResponse:
        attempts = Attempts(self.nodes, timeout, self._budget)
        while True:
            sent = False
            try:
                connection = await attempts.connect()
                # Finds a dead node before the outcome is in doubt.
                start = request.range.start
                await self._fetch_offset(connection, start, EVENTUAL, attempts.timeout)
                sent = True
                return await connection.call(request, wire.ClearResponse, attempts.left())
            except CairnError as error:
                attempts.maybe_applied = sent and error.outcome != "NOT_APPLIED"
                attempts.on_failure(error, repeatable=not attempts.maybe_applied)


def _has_bounds(request: Message) -> bool:
    return isinstance(request, wire.IncrementRequest) and request.HasField("min")


def _deciding_key(request: wire.TxnRequest) -> bytes:
    """Returns the key whose shard deduplicates the transaction, as TxnKeys.java defines it."""
    if request.checks:
        return request.checks[0].key
    first = request.writes[0]
    return first.put.key or first.delete or first.increment.key or first.clear.start
