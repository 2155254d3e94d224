"""The queue of a client's calls."""

import threading
from collections import OrderedDict
from collections.abc import Awaitable, Callable
from time import monotonic

from ._errors import CairnError
from ._runtime import Item, Mailbox, Runtime

_MAX_CALLS = 512
_MAX_BYTES = 4 << 20


class ClientTimeout(float):
    """The seconds of a call without a timeout of its own. They restart while its queue advances."""


class Window:
    """Limits the calls in flight, and queues the others. Thread-safe.

    Without it, a `gather` over many keys would make attempts time out behind each other, and their
    retries would multiply the load. Fresh calls overtake those that have waited for half of their
    time, or else a lasting overload would make every call late.
    """

    def __init__(self, runtime: Runtime) -> None:
        self._runtime = runtime
        self._mutex = threading.RLock()  # a signal handler may make a call
        # A call is known by its mailbox. It has a size, and a time until which it is fresh.
        self._waiting: OrderedDict[Mailbox[bool], tuple[int, float]] = OrderedDict()
        self._in_flight: dict[Mailbox[bool], int] = {}
        self._bytes = 0
        self._advanced_at = 0.0  # when a call has last succeeded without overtaking

    async def run(
        self, size: int, timeout: float, call: Callable[[float], Awaitable[Item]]
    ) -> Item:
        """Passes the call the seconds that it has left."""
        turn: Mailbox[bool] = self._runtime.mailbox()
        left, began = timeout, monotonic()
        try:
            with self._mutex:
                self._waiting[turn] = size, began + timeout / 2
                self._admit()
            overtakes = None
            while overtakes is None:
                overtakes = await turn.get(left)
                since = max(began, self._advanced_at if isinstance(timeout, ClientTimeout) else 0)
                if (left := since + timeout - monotonic()) <= 0:
                    raise CairnError("DEADLINE_EXCEEDED", "The time was up in the client's queue.")
            result = await call(left)
            if not overtakes:
                self._advanced_at = monotonic()
            return result
        finally:
            with self._mutex:
                self._waiting.pop(turn, None)
                self._bytes -= self._in_flight.pop(turn, 0)
                self._admit()

    def _admit(self) -> None:
        while self._waiting and len(self._in_flight) < _MAX_CALLS and self._bytes < _MAX_BYTES:
            calls = self._waiting.values()
            overtakes = next(iter(calls))[1] < monotonic() < next(reversed(calls))[1]
            turn, (size, _) = self._waiting.popitem(last=overtakes)
            self._in_flight[turn] = size
            self._bytes += size
            turn.put(overtakes)
