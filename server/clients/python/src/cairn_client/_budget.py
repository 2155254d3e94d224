"""The budget for retries at an overloaded cluster."""

import random
import threading
from time import monotonic

_FULL_TENTHS = 1000
_RETRY_TENTHS = 950
_QUIET_SECONDS = 2.0  # an overload is over after this time without a refusal
_QUIET_IF_SPENT_SECONDS = 0.25  # shorter, or a part of each later burst would keep it spent
_SLOW_PAUSE_SECONDS = 1.0
_LAST_ATTEMPT_SECONDS = 0.1


class RetryBudget:
    """Slows the retries of OVERLOADED calls, so that they do not keep a node overloaded.

    As in gRPC's retry throttling, a failure costs a token, a success earns a tenth, and the budget
    is spent while five tokens are missing. Only a call that fails in the end counts as a failure,
    so a burst whose retries succeed costs nothing. Thread-safe.
    """

    def __init__(self) -> None:
        self._mutex = threading.RLock()  # a signal handler may make a call
        self._tenths = _FULL_TENTHS
        self._refused_at = 0.0

    def on_refusal(self) -> bool:
        """Returns True if the call may be retried after the usual pause."""
        with self._mutex:
            now = monotonic()
            quiet = _QUIET_SECONDS if self._tenths > _RETRY_TENTHS else _QUIET_IF_SPENT_SECONDS
            if now - self._refused_at > quiet:
                self._tenths = _FULL_TENTHS
            self._refused_at = now
            return self._tenths > _RETRY_TENTHS

    def is_spent(self) -> bool:
        return (
            self._tenths <= _RETRY_TENTHS
            and monotonic() - self._refused_at <= _QUIET_IF_SPENT_SECONDS
        )

    def on_failure(self) -> None:
        with self._mutex:
            self._tenths = max(0, self._tenths - 10)

    def on_success(self) -> None:
        if self._tenths < _FULL_TENTHS:
            with self._mutex:
                self._tenths = min(_FULL_TENTHS, self._tenths + 1)


def slow_pause(timeout: float, left: float) -> float:
    """Returns the pause while the budget is spent; not positive if too little time is left.

    The last pause ends just before the deadline, because the overload may end at any time.
    """
    if timeout <= _SLOW_PAUSE_SECONDS:
        return 0
    return min(_SLOW_PAUSE_SECONDS * random.uniform(1, 2), left - _LAST_ATTEMPT_SECONDS)


def busy_attempt(timeout: float, *, is_write: bool) -> float:
    """Returns the time of a first attempt while the budget is spent.

    It is long, because the node would do a retry's work twice. A third is kept for a failover,
    except by a write with a short timeout, which needs all of it for the queue and a slow fsync.
    """
    return timeout if is_write and timeout <= _SLOW_PAUSE_SECONDS else timeout * 2 / 3
