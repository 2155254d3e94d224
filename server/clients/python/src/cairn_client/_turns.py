"""Lets the transactions of one client take turns at a busy key, where all but one would conflict.

Turns only save runs. The node still checks each commit, so a transaction may always go on without.
"""

from __future__ import annotations

import threading
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Collection, Iterable
from dataclasses import dataclass, field
from time import monotonic

from ._errors import CairnError
from ._range import Range
from ._runtime import Item, Mailbox, Runtime
from ._window import ClientTimeout

# A key that a transaction gets, or a range that it scans.
Subject = bytes | Range

# Then the next transaction goes ahead, because the holder's function may be waiting for it.
_PATIENCE_SECONDS = 1.0


@dataclass(slots=True)
class _Queue:
    holders: set[Turn] = field(default_factory=set)
    waiting: OrderedDict[Turn, None] = field(default_factory=OrderedDict)
    # The holders that may run at once. Grows while they only read, so that readers form no convoy.
    width: int = 1
    admitted_at: float = field(default_factory=monotonic)
    advanced_at: float = 0.0  # when a holder has last ended without a failure

    def admit(self) -> None:
        while self.waiting and len(self.holders) < self.width:
            turn, _ = self.waiting.popitem(last=False)
            self.holders.add(turn)
            self.admitted_at = monotonic()
            for listener in turn.listeners:
                listener.put(True)


class Turns:
    """The busy subjects: those that a transaction is changing, or has had a conflict on."""

    def __init__(self, runtime: Runtime) -> None:
        self.runtime = runtime
        self.mutex = threading.RLock()  # also guards each Turn; a signal handler may make a call
        self.queues: dict[Subject, _Queue] = {}

    def queue(self, subject: Subject) -> _Queue:
        return self.queues.get(subject) or self.queues.setdefault(subject, _Queue())

    def leave(self, turn: Turn, subject: Subject) -> None:
        if queue := self.queues.get(subject):
            queue.waiting.pop(turn, None)
            queue.holders.discard(turn)
            queue.admit()
            if not queue.holders:
                del self.queues[subject]


class Turn:
    """The place of one transaction, through all its runs. Thread-safe.

    It is in one queue at most, so that transactions never wait for each other in a cycle.
    """

    def __init__(self, turns: Turns, timeout: float) -> None:
        self.deadline = monotonic() + timeout
        self.listeners: list[Mailbox[bool]] = []  # one for each of its reads that waits
        self._turns = turns
        self._timeout = timeout
        self._subject: Subject | None = None
        self._changing: Collection[Subject] = ()
        self._has_ended = False

    async def read(self, subjects: Iterable[Subject], fetch: Callable[[], Awaitable[Item]]) -> Item:
        """Reads in turn. An answer that another commit is about to outdate is fetched again."""
        await self._wait_if_busy(subjects)
        answer = await fetch()
        return await fetch() if await self._wait_if_busy(subjects) else answer

    async def _wait_if_busy(self, subjects: Iterable[Subject]) -> bool:
        """Returns True if it has waited."""
        queues = self._turns.queues
        if not queues:
            return False
        with self._turns.mutex:
            if self._subject is None and not self._has_ended:
                self._join(next((each for each in subjects if each in queues), None))
        return await self._wait()

    def _join(self, subject: Subject | None) -> None:
        self._subject = subject
        if subject is not None:
            queue = self._turns.queue(subject)
            queue.waiting[self] = None
            queue.admit()

    async def _wait(self) -> bool:
        with self._turns.mutex:
            queue = self._own_queue()
            if queue is None or self not in queue.waiting:
                return False
            self.listeners.append(listener := self._turns.runtime.mailbox())
        patience = min(_PATIENCE_SECONDS, self._timeout / 3)
        while True:
            await listener.get(min(queue.admitted_at + patience, self.deadline) - monotonic())
            with self._turns.mutex:
                if monotonic() >= queue.admitted_at + patience:
                    queue.holders.clear()
                    queue.admit()
                if isinstance(self._timeout, ClientTimeout):
                    self.deadline = max(self.deadline, queue.advanced_at + self._timeout)
                if self not in queue.waiting:
                    self.listeners.remove(listener)
                    return True
            if monotonic() >= self.deadline:
                raise CairnError(
                    "TRANSACTION_CONFLICT",
                    "The time was up behind the client's other transactions on the same key.",
                )

    def _own_queue(self) -> _Queue | None:
        return None if self._subject is None else self._turns.queues.get(self._subject)

    def before_commit(self, changing: Collection[Subject]) -> None:
        """Makes others wait with their reads of what this run has read and now changes."""
        with self._turns.mutex:
            self._changing = changing
            for subject in changing:
                self._turns.queue(subject).holders.add(self)

    async def after_conflict(self, subject: Subject | None) -> bool:
        """Waits for the turn at the conflict's subject. Returns False if that is nothing new."""
        with self._turns.mutex:
            is_new = subject is not None and subject != self._subject
            self._leave(keep=None if is_new else self._subject)
            if is_new:
                self._join(subject)
        await self._wait()
        return is_new

    def end(self, *, has_failed: bool) -> None:
        with self._turns.mutex:
            self._has_ended = True
            if not has_failed and (queue := self._own_queue()):
                queue.advanced_at = monotonic()
                queue.width = 1 if self._subject in self._changing else queue.width + 1
            self._leave(keep=None)
            for listener in self.listeners:
                listener.put(True)

    def _leave(self, keep: Subject | None) -> None:
        for subject in {self._subject, *self._changing}:
            if subject is not None and subject != keep:
                self._turns.leave(self, subject)
        self._subject, self._changing = keep, ()
