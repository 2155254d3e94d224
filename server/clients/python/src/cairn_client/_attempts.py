"""The retry policy."""

import math
import random
from time import monotonic

from ._budget import RetryBudget, busy_attempt, slow_pause
from ._connection import Connection
from ._errors import CairnError, client_closed
from ._nodes import Nodes

_FIRST_ATTEMPT_SECONDS = 2.0
_LEAST_ATTEMPT_SECONDS = 0.25  # a healthy node may need this long
_SHUN_SECONDS = 3.0
_TRY_SAME_NODE = {"OVERLOADED", "STORE_BUSY", "TRANSACTION_PENDING", "SEEN_OFFSET_TOO_OLD"}
_TRY_NEXT_NODE = {
    "UNREACHABLE",
    "DEADLINE_EXCEEDED",
    "NOT_SERVING",
    "SHUTTING_DOWN",
    "STOPPED",
    "NOT_LEADER",
    "LEADERSHIP_LOST",
    "NOT_ENOUGH_REPLICAS",
    "METADATA_UNAVAILABLE",
}
# Waiting does not help, but another node or a reloaded token may.
_TRY_EACH_NODE = {"UNIMPLEMENTED", "OTHER_CLUSTER", "UNAUTHENTICATED"}
TRANSIENT = _TRY_SAME_NODE | _TRY_NEXT_NODE


class Attempts:
    """The attempts of one call: where each goes, how long it may take, and when to give up."""

    maybe_applied = False
    _connection: Connection | None = None
    _cause: CairnError | None = None
    _silent: Connection | None = None  # has not answered the last attempt
    _shun_until = 0.0
    _resume_at = 0.0
    _failures = 0
    _refusals = 0
    _was_overloaded = False

    def __init__(
        self,
        nodes: Nodes,
        timeout: float,
        budget: RetryBudget | None = None,
        *,
        is_write: bool = False,
    ) -> None:
        self._nodes = nodes
        self._budget = budget
        self._call_timeout = timeout
        self._deadline = monotonic() + timeout
        # The time for the next attempt. It starts short, so that a hung node cannot use it all.
        self.timeout = _first_attempt(timeout)
        if budget and budget.is_spent():
            self.timeout = max(self.timeout, busy_attempt(timeout, is_write=is_write))

    async def connect(self, *, for_stream: bool = False, until: float = math.inf) -> Connection:
        """Pauses after a failure, and returns the connection for the next attempt."""
        if self._failures:
            await self._nodes.pause(min(self._resume_at, until) - monotonic())
            if until <= self._resume_at:
                raise CairnError("DEADLINE_EXCEEDED", "The next attempt is not due yet.")
        connection = self._nodes.ready(for_stream)
        if connection is None or connection is self._silent:
            until = min(until, monotonic() + self.timeout, self._deadline)
            connection = await self._nodes.find(for_stream, until, self._silent, self._shun_until)
        self._connection = connection
        self.timeout = min(max(self.timeout, 3 * connection.round_trip), self.left())
        return connection

    def left(self) -> float:
        return max(0.001, self._deadline - monotonic())

    def on_progress(self, timeout: float) -> None:
        """Restarts the deadline, after a stream has delivered something."""
        self._deadline = monotonic() + timeout
        self.timeout = max(min(self.timeout, timeout), _first_attempt(timeout))
        self._failures = self._refusals = 0
        self._cause = None

    def on_failure(self, error: CairnError, *, repeatable: bool = True) -> None:
        """Prepares the next attempt, or raises the error of the whole call."""
        if self._nodes.is_closed:
            raise self._final(client_closed()) from None
        if error.reason not in TRANSIENT and error.reason not in _TRY_EACH_NODE:
            raise self._final(error) from None
        if self._connection and error.reason not in _TRY_SAME_NODE:
            if error.reason in _TRY_EACH_NODE:
                self._connection.is_broken = True
            self._nodes.leave(self._connection)
            self._silent = self._connection if error.reason == "DEADLINE_EXCEEDED" else None
            self._shun_until = monotonic() + min(_SHUN_SECONDS, self.left() / 3)
        self._connection = None
        self._failures += 1
        if error.reason in _TRY_EACH_NODE or self._is_wrong_certificate(error):
            self._refusals += 1
        pause = min(0.5, 0.01 * 2 ** min(self._failures, 6)) * random.uniform(0.5, 1)
        if self._budget and error.reason == "OVERLOADED":
            self._was_overloaded = True
            if not self._budget.on_refusal():
                pause = slow_pause(self._call_timeout, self.left())
        if not repeatable or self._refusals > len(self._nodes.endpoints):
            raise self._final(error) from None
        # A node refuses an attempt whose time is too short for its queue.
        if error.reason in ("DEADLINE_EXCEEDED", "OVERLOADED"):
            self.timeout *= 2
        if error.reason != "DEADLINE_EXCEEDED":
            self._cause = error
        if not 0 < pause < self.left():
            raise self._final(self._cause or error) from None
        self._resume_at = monotonic() + pause
        self.timeout = min(self.timeout, self.left())

    @staticmethod
    def _is_wrong_certificate(error: CairnError) -> bool:
        """gRPC has no status code for this. A failure that is not recognised only takes longer."""
        return error.reason == "UNREACHABLE" and "certificate" in error.message.lower()

    def _final(self, error: CairnError) -> CairnError:
        if self._budget and self._was_overloaded and error.reason in TRANSIENT:
            self._budget.on_failure()
        if error.outcome == "APPLIED_BELOW_LEVEL":
            return error
        return CairnError(
            error.reason, error.message, "UNKNOWN" if self.maybe_applied else "NOT_APPLIED"
        )


def _first_attempt(timeout: float) -> float:
    return min(_FIRST_ATTEMPT_SECONDS, max(timeout / 3, _LEAST_ATTEMPT_SECONDS), timeout)
