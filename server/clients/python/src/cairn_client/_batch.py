"""Sends concurrent small requests in one Pipeline call, which costs less than a call for each."""

import queue
import threading
from collections.abc import Callable, Iterator

from . import _wire as wire
from ._errors import CairnError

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

Send = Callable[[wire.PipelineRequest, float], Iterator[wire.PipelineResponse]]


class Batch:
    """Collects requests while the previous batch is in flight, but only briefly.

    At a slow node it collects for a tenth of the node's latency. Otherwise most requests would
    travel alone, and a batch of one costs more than a call.
    """

    def __init__(self, send: Send, latency: float, previous_done: threading.Event) -> None:
        self.done = threading.Event()
        self._previous_done = previous_done
        self._send = send
        self._latency = latency
        self._timeout = 0.0
        self._mutex = threading.Lock()
        self._request = wire.PipelineRequest()
        self._room = _FULL_BYTES
        self._waiting: dict[int, queue.SimpleQueue[wire.PipelineAnswer | CairnError]] = {}

    def call(self, field: str, data: bytes, timeout: float) -> wire.PipelineAnswer | None:
        """Waits for the answer. Returns None if the request needs another batch."""
        inbox: queue.SimpleQueue[wire.PipelineAnswer | CairnError] = queue.SimpleQueue()
        operation = wire.PipelineOperation(timeout_millis=int(min(timeout * 1000 + 1, _MAX_MILLIS)))
        setattr(operation, field, data)
        with self._mutex:
            if self._room <= 0:
                return None
            self._timeout = max(self._timeout, timeout)
            self._room -= len(data) + _OPERATION_BYTES
            operation.id = len(self._waiting) + 1
            self._request.operations.append(operation)
            self._waiting[operation.id] = inbox
        if operation.id == 1:
            try:
                threading.Thread(target=self._run, name="cairn-batch", daemon=True).start()
            except RuntimeError:  # no thread can start, as while the interpreter exits
                self._run()
        try:
            answer = inbox.get(timeout=timeout + self._linger(timeout) + _GRACE_SECONDS)
        except queue.Empty:  # the others may wait longer, or an interrupt has started no thread
            self._room = 0
            answer = CairnError("DEADLINE_EXCEEDED", "The request got no answer.", "UNKNOWN")
        if isinstance(answer, CairnError):
            raise answer
        return answer

    def _linger(self, timeout: float) -> float:
        return max(_LINGER_SECONDS, _LINGER_SHARE * min(self._latency, timeout))

    def _run(self) -> None:
        self._previous_done.wait(self._linger(self._timeout))
        with self._mutex:
            self._room = 0
        reason, message = "UNREACHABLE", "The node has not answered the request."
        try:
            for response in self._send(self._request, self._timeout):
                for answer in response.answers:
                    self._waiting.pop(answer.id).put(answer)
        except CairnError as error:
            reason, message = error.reason, error.message
        finally:
            self.done.set()
            for inbox in self._waiting.values():  # whatever the status of the call says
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
