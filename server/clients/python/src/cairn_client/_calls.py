"""Reads, idempotent writes and resuming scans, in terms of wire messages."""

import itertools
from collections.abc import Iterator
from contextlib import closing
from typing import TypeVar

from google.protobuf.message import Message

from . import _wire as wire
from ._arguments import EVENTUAL, ONE_MOMENT, SESSION, STRONG
from ._attempts import TRANSIENT, Attempts
from ._budget import RetryBudget
from ._connection import Connection, R
from ._errors import CairnError
from ._nodes import Nodes
from ._range import Range

Write = wire.PutRequest | wire.DeleteRequest | wire.IncrementRequest | wire.SetExpiryRequest
Read = TypeVar("Read", wire.GetResponse, wire.ExistsResponse)
Written = TypeVar(
    "Written", wire.PutResponse, wire.DeleteResponse, wire.IncrementResponse, wire.SetExpiryResponse
)
Chunk = TypeVar("Chunk", wire.ScanResponse, wire.KeysResponse)


class Calls:
    """Sends requests until they succeed, and notes the offsets of the responses. Thread-safe."""

    def __init__(self, nodes: Nodes, timeout: float) -> None:
        self.nodes = nodes
        self.timeout = timeout
        self._offsets = nodes.offsets
        self._budget = RetryBudget()
        self._sequence = itertools.count(1)

    def read(self, request: wire.GetRequest | wire.ExistsRequest, response: type[Read]) -> Read:
        key, level = request.key, request.consistency
        if level == SESSION:
            request.seen.extend(self._offsets.for_session(Range(key, key + b"\0")))
        answer = self._repeat(request, response)
        self._offsets.on_response(key, answer.header, level == STRONG)
        return answer

    def _repeat(self, request: Message, response: type[R]) -> R:
        attempts = Attempts(self.nodes, self.timeout, self._budget)
        while True:
            try:
                answer = attempts.connect().call(request, response, attempts.timeout)
            except CairnError as error:
                attempts.on_failure(error)
            else:
                self._budget.on_success()
                return answer

    def write(
        self, request: Write, response: type[Written], timeout: float | None = None
    ) -> Written:
        """Only a lock's renewal and release have their own timeout. They need no retry budget."""
        key = request.key
        attempts = Attempts(self.nodes, timeout or self.timeout, None if timeout else self._budget)
        answer = self._apply_once(key, request, response, attempts)
        self._offsets.on_response(key, answer.header, True)
        return answer

    def commit(self, request: wire.TxnRequest) -> wire.TxnResponse:
        if request.writes:
            attempts = Attempts(self.nodes, self.timeout, self._budget)
            answer = self._apply_once(_deciding_key(request), request, wire.TxnResponse, attempts)
        else:
            answer = self._repeat(request, wire.TxnResponse)
        for seen in answer.seen:
            self._offsets.on_range(seen, seen)
        return answer

    def _apply_once(
        self, key: bytes, request: Write | wire.TxnRequest, response: type[R], attempts: Attempts
    ) -> R:
        """Once an attempt may have been applied, the write id's offset must never change."""
        write_id = request.write_id
        write_id.sequence = next(self._sequence)
        offset_refused = False
        while True:
            sent = False
            try:
                connection = attempts.connect()
                if attempts.maybe_applied:
                    write_id.attempt += 1
                else:
                    offset = None if offset_refused else self._offsets.for_write(key)
                    if offset is None:
                        # An eventual write must work while strong reads do not.
                        weak = getattr(request, "consistency", STRONG) == EVENTUAL
                        level = EVENTUAL if weak and not offset_refused else STRONG
                        offset = self._fetch_offset(connection, key, level, attempts.timeout)
                        attempts.timeout = min(attempts.timeout, attempts.left())
                    write_id.client_id = self.nodes.client_id
                    write_id.seen_offset = offset
                    write_id.attempt = 1
                sent = True
                answer = connection.call(request, response, attempts.timeout)
            except CairnError as error:
                attempts.maybe_applied |= sent and error.outcome != "NOT_APPLIED"
                offset_refused = error.reason == "SEEN_OFFSET_TOO_OLD"
                attempts.on_failure(
                    error, repeatable=not (offset_refused and attempts.maybe_applied)
                )
            else:
                self._budget.on_success()
                return answer

    def _fetch_offset(self, connection: Connection, key: bytes, level: int, timeout: float) -> int:
        request = wire.ExistsRequest(key=key, consistency=level)
        header = connection.call(request, wire.ExistsResponse, timeout).header
        self._offsets.on_response(key, header, level == STRONG)
        return header.offset

    def clear(self, keys: Range, level: int) -> None:
        """Prefers a transaction, because Clear has no write id."""
        if level == STRONG:
            try:
                self.commit(wire.TxnRequest(writes=[wire.TxnWrite(clear=keys.to_wire())]))
                return
            except CairnError as error:
                clear_may_work = error.reason in ("INVALID_TRANSACTION", "DISK_FULL")
                if not clear_may_work or error.outcome != "NOT_APPLIED":
                    raise
        request = wire.ClearRequest(range=keys.to_wire(), consistency=level)
        for seen in self._clear_without_id(request).seen:
            self._offsets.on_range(seen, seen)

    def _clear_without_id(self, request: wire.ClearRequest) -> wire.ClearResponse:
        attempts = Attempts(self.nodes, self.timeout, self._budget)
        while True:
            sent = False
            try:
                connection = attempts.connect()
                # Finds a dead node before the outcome is in doubt.
                self._fetch_offset(connection, request.range.start, EVENTUAL, attempts.timeout)
                sent = True
                return connection.call(request, wire.ClearResponse, attempts.left())
            except CairnError as error:
                attempts.maybe_applied = sent and error.outcome != "NOT_APPLIED"
                attempts.on_failure(error, repeatable=not attempts.maybe_applied)

    def scan(
        self, response: type[Chunk], keys: Range, reverse: bool, limit: int | None, level: int
    ) -> Iterator[Chunk]:
        """Yields the messages of a Scan or Keys call, whose requests have the same fields."""
        if limit == 0 or keys.is_empty():
            return
        request = wire.ScanRequest(
            range=keys.to_wire(), reverse=reverse, limit=limit, consistency=level
        )
        if level == SESSION:
            request.seen.extend(self._offsets.for_session(keys))
        attempts = Attempts(self.nodes, self.timeout)
        while True:
            try:
                with closing(attempts.connect().stream(request, response)) as stream:
                    while (chunk := stream.read(attempts.timeout)) is not None:
                        if chunk.HasField("read"):
                            self._offsets.on_range(chunk.read, chunk.header)
                        yield chunk
                        if found := _keys_of(chunk):
                            if len(found) == request.limit and level != ONE_MOMENT:
                                return
                            request.after = found[-1]
                            request.limit = max(0, request.limit - len(found))
                            attempts.on_progress(self.timeout)
                return
            except CairnError as error:
                if level == ONE_MOMENT and request.after and error.reason in TRANSIENT:
                    raise CairnError("MOMENT_LOST", f"Scan again. {error.message}") from None
                attempts.on_failure(error)


def _keys_of(chunk: wire.ScanResponse | wire.KeysResponse) -> list[bytes]:
    if isinstance(chunk, wire.KeysResponse):
        return list(chunk.keys)
    return [entry.key for entry in chunk.entries]


def _deciding_key(request: wire.TxnRequest) -> bytes:
    """Returns the key whose shard deduplicates the transaction, as TxnKeys.java defines it."""
    if request.checks:
        return request.checks[0].key
    first = request.writes[0]
    return first.put.key or first.delete or first.increment.key or first.clear.start
