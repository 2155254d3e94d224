"""Carries many small requests on one Pipeline stream, which costs less than a call for each."""

import math
import threading
from collections.abc import Callable
from itertools import count
from time import monotonic

import grpc

from . import _wire as wire
from ._errors import CairnError
from ._runtime import Mailbox, Messages, Requests, Runtime

# The field of an operation and of its answer, by type of response.
FIELDS: dict[type, str] = {
    wire.GetResponse: "get",
    wire.MultiGetResponse: "multi_get",
    wire.ExistsResponse: "exists",
    wire.PageResponse: "page",
    wire.PutResponse: "put",
    wire.DeleteResponse: "delete",
    wire.IncrementResponse: "increment",
    wire.SetExpiryResponse: "set_expiry",
    wire.TxnResponse: "txn",
}
# A message stays within the 64 KiB that every node accepts.
MAX_REQUEST_BYTES = 8 << 10
_FULL_BYTES = 48 << 10
_OPERATION_BYTES = 160  # what a node counts besides the request
_GRACE_SECONDS = 0.1
_MAX_MILLIS = 2**31 - 1

Inbox = Mailbox[wire.PipelineAnswer | CairnError]


class Pipeline:
    """One stream, with its operations. Thread-safe.

    A message has the operations that were added while gRPC was busy with the previous one. None is
    sent before the node has accepted the stream, so a refusal leaves no outcome in doubt.
    """

    def __init__(self, runtime: Runtime) -> None:
        self.has_ended = False
        self._runtime = runtime
        self._messages: Messages | None = None
        self._ids = count(1)
        self._wake_sender: Mailbox[bool] = runtime.mailbox()
        self._mutex = threading.RLock()  # guards the fields below; a signal handler may make a call
        self._is_retired = False
        self._is_sender_idle = False
        self._waiting: dict[int, Inbox] = {}
        self._unsent: dict[int, tuple[str, bytes, float]] = {}  # field, request and deadline
        self._unanswered: dict[int, int] = {}  # the bytes that the node counts for each
        self._unanswered_bytes = 0
        self._max_unanswered_bytes = 0  # until the node's first message

    def start(
        self,
        call: Callable[[Requests], Messages],
        translate: Callable[[grpc.RpcError | ValueError], CairnError],
    ) -> None:
        """If the stream cannot start, as while the interpreter exits, it takes no operations."""
        try:
            self._messages = call(self._next_request)
            receiving = self._receive(self._messages, translate)
            try:
                self._runtime.spawn("pipeline", receiving)
            except RuntimeError:
                receiving.close()
                raise
        except (RuntimeError, ValueError):
            self.close()

    async def call(self, field: str, data: bytes, timeout: float) -> wire.PipelineAnswer | None:
        """Returns None if the stream takes no more operations."""
        inbox: Inbox = self._runtime.mailbox()
        number = next(self._ids)
        try:
            with self._mutex:
                if self._is_retired:
                    return None
                self._waiting[number] = inbox
                self._unsent[number] = field, data, monotonic() + timeout
                self._maybe_wake_sender()
            answer = await inbox.get(timeout + min(_GRACE_SECONDS, timeout / 10))
        finally:
            with self._mutex:
                self._waiting.pop(number, None)
                is_unsent = self._unsent.pop(number, None) is not None
        if isinstance(answer, wire.PipelineAnswer):
            return answer
        error = answer or CairnError("DEADLINE_EXCEEDED", "The request got no answer.")
        # The status of the stream says nothing about an operation that was sent.
        raise CairnError(error.reason, error.message, "NOT_APPLIED" if is_unsent else "UNKNOWN")

    def _maybe_wake_sender(self) -> None:
        if self._is_sender_idle:
            self._is_sender_idle = False
            self._wake_sender.put(True)

    async def _next_request(self) -> bytes | None:
        """gRPC calls this whenever it can send. None half-closes the stream."""
        while True:
            with self._mutex:
                if self.has_ended or (self._is_retired and not self._unsent):
                    return None
                if self._unsent and self._max_unanswered_bytes and (request := self._take_unsent()):
                    return request
                self._is_sender_idle = True
            await self._wake_sender.get(math.inf)

    def _take_unsent(self) -> bytes:
        request, total, now = wire.PipelineRequest(), 0, monotonic()
        room = self._max_unanswered_bytes - self._unanswered_bytes
        for number, (field, data, deadline) in tuple(self._unsent.items()):
            size = len(data) + _OPERATION_BYTES
            if total >= _FULL_BYTES or total + size > room:
                break
            total += size
            del self._unsent[number]
            self._unanswered[number] = size
            operation = request.operations.add()
            operation.id = number
            operation.timeout_millis = int(min(max(0, deadline - now) * 1000 + 1, _MAX_MILLIS))
            setattr(operation, field, data)
        self._unanswered_bytes += total
        return request.SerializeToString()

    async def _receive(
        self, messages: Messages, translate: Callable[[grpc.RpcError | ValueError], CairnError]
    ) -> None:
        try:
            while (data := await messages.next()) is not None:
                self._on_response(wire.PipelineResponse.FromString(data))
        except (grpc.RpcError, ValueError) as error:
            self.close(translate(error))
        finally:
            self.close()

    def _on_response(self, response: wire.PipelineResponse) -> None:
        with self._mutex:
            if not self._max_unanswered_bytes:
                self._max_unanswered_bytes = response.limits.max_unanswered_bytes
            for answer in response.answers:
                self._unanswered_bytes -= self._unanswered.pop(number := answer.id, 0)
                if inbox := self._waiting.pop(number, None):
                    inbox.put(answer)
            if self._unsent or self._is_retired:
                self._maybe_wake_sender()

    def retire(self) -> None:
        """Takes no more operations. Called again, it ends a stream for which nobody waits."""
        with self._mutex:
            is_abandoned = self._is_retired and not self._waiting
            self._is_retired = True
            self._maybe_wake_sender()
        if is_abandoned:
            self.close()

    def close(self, error: CairnError | None = None) -> None:
        with self._mutex:
            self.has_ended = self._is_retired = True
            self._maybe_wake_sender()
            waiting, self._waiting = self._waiting, {}
            messages, self._messages = self._messages, None
        for inbox in waiting.values():
            inbox.put(error or CairnError("UNREACHABLE", "The node has not answered the request."))
        if messages:
            messages.cancel()


def trailers_of(failure: wire.PipelineFailure) -> dict[str, str]:
    """Returns the trailers that a separate call would have had."""
    trailers = {}
    for detail in failure.details:
        if detail.type_url.endswith("/google.rpc.ErrorInfo"):
            trailers["cairn-reason"] = wire.ErrorInfo.FromString(detail.value).reason
        elif detail.type_url.endswith("/cairn.v1.WriteFailure"):
            outcome = wire.WriteFailure.FromString(detail.value).outcome
            trailers["cairn-outcome"] = {1: "NOT_APPLIED", 2: "APPLIED_BELOW_LEVEL"}.get(
                outcome, "UNKNOWN"
            )
    return trailers
