"""Sends concurrent small requests in one Pipeline call, which costs less than a call for each."""

import threading
from collections.abc import Awaitable, Callable
from time import monotonic

from . import _wire as wire
from ._errors import CairnError
from ._runtime import Mailbox, Runtime

# The field of an operation and of its answer, by type of response.
FIELDS: dict[type, str] = {
    wire.GetResponse: "get",
    wire.ExistsResponse: "exists",
    wire.PutResponse: "put",
    wire.DeleteResponse: "delete",
    wire.IncrementResponse: "increment",
}
# A batch stays within the 64 KiB that every node accepts.
MAX_REQUEST_BYTES = 4096
_FULL_BYTES = 48 << 10
_OPERATION_BYTES = 160
_LINGER_SECONDS = 0.003
_LINGER_SHARE = 0.1
_GRACE_SECONDS = 0.1
_MAX_MILLIS = 2**31 - 1

Send = Callable[
    [wire.PipelineRequest, float, Callable[[wire.PipelineAnswer], None]], Awaitable[None]
]
Inbox = Mailbox[wire.PipelineAnswer | CairnError]


class _Batch:
    def __init__(self, runtime: Runtime) -> None:
        self.request = wire.PipelineRequest()
        self.room = _FULL_BYTES
        self.timeout = 0.0
        self.waiting: dict[int, Inbox] = {}
        self.done: Mailbox[bool] = runtime.mailbox()


class Batches:
    """Collects requests while the previous batch is in flight, but only briefly. Thread-safe.

    At a slow node it collects for a tenth of the node's latency. Otherwise most requests would
    travel alone, and a batch of one costs more than a call.
    """

    def __init__(self, runtime: Runtime, send: Send) -> None:
        self._runtime = runtime
        self._send = send
        self._latency = 0.0  # of the newest successful request
        self._mutex = threading.RLock()  # a signal handler may make a call
        self._newest = _Batch(runtime)
        self._newest.room = 0
        self._newest.done.put(True)

    async def call(self, field: str, data: bytes, timeout: float) -> wire.PipelineAnswer:
        began = monotonic()
        inbox: Inbox = self._runtime.mailbox()
        operation = wire.PipelineOperation(timeout_millis=int(min(timeout * 1000 + 1, _MAX_MILLIS)))
        setattr(operation, field, data)
        with self._mutex:
            batch = previous = self._newest
            if batch.room <= 0:
                batch = self._newest = _Batch(self._runtime)
            batch.timeout = max(batch.timeout, timeout)
            batch.room -= len(data) + _OPERATION_BYTES
            operation.id = len(batch.waiting) + 1
            batch.waiting[operation.id] = inbox
            batch.request.operations.append(operation)
        if batch is not previous:
            sending = self._send_after(previous, batch)
            try:
                self._runtime.spawn("batch", sending)
            except RuntimeError:
                await sending
        grace = min(_GRACE_SECONDS, timeout / 10)
        answer = await inbox.get(timeout + self._linger(timeout) + grace)
        if answer is None:  # the others may wait longer, or an interrupt has started no thread
            batch.room = 0
            raise CairnError("DEADLINE_EXCEEDED", "The request got no answer.", "UNKNOWN")
        if isinstance(answer, CairnError):
            raise answer
        if not answer.HasField("failure"):
            self._latency = monotonic() - began
        return answer

    def _linger(self, timeout: float) -> float:
        return max(_LINGER_SECONDS, _LINGER_SHARE * min(self._latency, timeout))

    async def _send_after(self, previous: _Batch, batch: _Batch) -> None:
        reason, message = "UNREACHABLE", "The node has not answered the request."
        try:
            try:
                await previous.done.get(self._linger(batch.timeout))
            finally:
                with self._mutex:
                    batch.room = 0
            await self._send(
                batch.request, batch.timeout, lambda each: batch.waiting.pop(each.id).put(each)
            )
        except CairnError as error:
            reason, message = error.reason, error.message
        finally:
            batch.done.put(True)
            for inbox in batch.waiting.values():  # whatever the status of the call says
                inbox.put(CairnError(reason, message, "UNKNOWN"))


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
