"""Locks, stored in the same way as those of the Java client and `cairn lock`."""

from __future__ import annotations

import asyncio
import contextlib
import math
import os
import re
import secrets
import socket
import weakref
from collections.abc import Callable
from concurrent.futures import CancelledError
from time import gmtime, monotonic, strftime
from typing import Any

from . import _forks as forks
from . import _wire as wire
from ._arguments import ttl_millis
from ._calls import Calls
from ._errors import CairnError, client_closed
from ._runtime import Mailbox

_HELD_FRACTION = 7 / 8  # of the time to live, because clocks differ in speed
_CANCELLATION_CHECK_SECONDS = 0.25
_POLL_SECONDS = 0.05  # at a node of release 0.7, which has no queue
_MAX_WAIT_MILLIS = 2**31 - 1
_CLEANUP_SECONDS = 1.0
_HOLDER = re.compile(rb"(process[ ,]\d[\w ,.:-]{0,400})[ ,][0-9a-f]{16}\Z")


class Lock:
    """A held lock, which a background task renews. Not reentrant.

    The garbage collector releases it only if the task that took it has ended, as when `gather`
    drops its results. A task that is still running may rely on a lock that it has not kept.
    """

    token: int
    """The fencing token. Every later holder has a larger token."""

    lost: asyncio.Event
    """Set when the lock is lost or its client is closed, but not by `release`."""

    def __init__(self, lease: Lease) -> None:
        self._lease = lease
        self.token = lease.token
        self.lost = lease.lost
        task = asyncio.current_task()
        self._taker = weakref.ref(task) if task else lambda: None

    @property
    def held(self) -> bool:
        """True as long as nobody else can have the lock."""
        return self._lease.is_held()

    async def release(self) -> None:
        """Releases the lock, even if the caller is cancelled. If no node answers, it expires."""
        await self._lease.release()

    async def __aenter__(self) -> Lock:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.release()

    def __del__(self) -> None:
        if (task := self._taker()) is None or task.done():
            self._lease.abandon()


class Lease:
    """Takes, renews and deletes the key of one lock. Thread-safe.

    A background job takes the key. If the caller itself did and were cancelled, its put could reach
    the node after the delete that is meant to undo it. If the job itself is cancelled, as when a
    program cancels all tasks, the lease stays open, so that closing the client deletes the key.
    """

    def __init__(
        self, calls: Calls, open_leases: set[Lease], key: bytes, ttl: float, lost: Any
    ) -> None:
        self.token = 0
        self.lost = lost  # an Event of asyncio or of threading
        self._calls = calls
        self._runtime = calls.nodes.runtime
        self._open_leases = open_leases
        self._key = key
        self._ttl = ttl
        self._owner = _new_owner()
        self._held_until = 0.0
        self._is_waiting = True
        self._is_released = False
        self._is_abandoned = False
        self._wake: Mailbox[bool] = self._runtime.mailbox()

    def is_held(self) -> bool:
        return not (self._has_ended() or forks.is_forked()) and monotonic() < self._held_until

    def _has_ended(self) -> bool:
        return self._is_released or self._is_abandoned or self.lost.is_set()

    def guard(self) -> wire.TxnCheck:
        return wire.TxnCheck(key=self._key, condition=self._ownership())

    async def acquire(self, wait: float, is_cancelled: Callable[[], bool]) -> None:
        forks.require_usable()
        result: Mailbox[Exception | bool] = self._runtime.mailbox()
        self._runtime.enter()
        self._open_leases.add(self)
        try:
            self._runtime.spawn("lock", self._keep(wait, result))
            while (outcome := await result.get(_CANCELLATION_CHECK_SECONDS)) is None:
                if is_cancelled():
                    raise CancelledError  # like a job that was cancelled before it began
        except BaseException as interruption:
            self._is_abandoned = True
            self._wake.put(True)
            if isinstance(interruption, KeyboardInterrupt | SystemExit):  # the job ends with us
                await _briefly(self._calls, lambda: self not in self._open_leases)
            raise
        if isinstance(outcome, Exception):
            raise outcome

    def abandon(self) -> None:
        """Has the background job release the lock. A finalizer may call this."""
        if not self._has_ended():
            self._is_abandoned = True
            self._runtime.from_finalizer(lambda: self._wake.put(True))

    async def release(self) -> None:
        if not self._is_released and not forks.is_forked():
            self._is_released = True
            self._wake.put(True)
            await self._runtime.finish(self._give_back())

    async def _give_back(self) -> None:
        try:
            await self._delete(min(self._ttl, self._calls.timeout))
        finally:
            self._open_leases.discard(self)

    async def _keep(self, wait: float, result: Mailbox[Exception | bool]) -> None:
        outcome: Exception | bool = client_closed()
        try:
            sent = await self._wait_for_key(wait)
            self._held_until = sent + self._ttl * _HELD_FRACTION
            outcome = True
        except Exception as error:
            outcome = error
            self._is_released = True
            self._open_leases.discard(self)
            return
        finally:
            self._is_waiting = False
            result.put(outcome)
        try:
            await self._renew(sent)
        finally:
            if not self._is_released:
                self.lost.set()
                if self._is_abandoned:
                    await self._give_back()
        if not self._is_released:
            self._open_leases.discard(self)

    async def _wait_for_key(self, wait: float) -> float:
        """Returns the time at which the successful request was sent.

        The node answers a queued put within a second. The next put keeps the place by its ticket.
        """
        in_time = monotonic()
        deadline = in_time + wait
        ticket = 0
        while not self._has_ended():
            sent = monotonic()
            left = deadline - sent
            answer = await self._take(left, ticket)
            if self._has_ended():
                await self._delete(self._calls.timeout)  # the lock, or the place in its queue
            elif answer.not_met:
                if left <= 0:
                    raise _busy(answer.found.data)
                if not (ticket := answer.ticket):
                    await self._calls.nodes.pause(min(_POLL_SECONDS, left))
                in_time = monotonic()
            elif monotonic() < sent + self._ttl / 2:
                return sent
            else:
                await self._delete(self._calls.timeout)
                if monotonic() > in_time + self._calls.timeout:
                    raise CairnError(
                        "DEADLINE_EXCEEDED", "The lock's ttl is too short to renew it."
                    )
        raise client_closed()

    async def _take(self, wait: float, ticket: int) -> wire.PutResponse:
        self._owner = _new_owner()
        request = self._put(wire.Condition(absent=True))
        if wait > 0:
            request.lock_wait.millis = math.ceil(min(wait * 1000, _MAX_WAIT_MILLIS))
            request.lock_wait.ticket = ticket
        try:
            answer = await self._calls.write(
                request, wire.PutResponse, self._calls.timeout, is_urgent=True
            )
        except CairnError as error:
            if error.outcome != "NOT_APPLIED":
                await self._delete(min(_CLEANUP_SECONDS, self._calls.timeout))
            raise
        if answer.HasField("found") and not answer.found.ttl_millis:
            raise ValueError("the key has a value that never expires, so it is not a lock")
        self.token = answer.version
        return answer

    async def _renew(self, sent: float) -> None:
        due = sent + self._ttl / 3
        while not await self._wake.get(due - monotonic()) and self.is_held():
            sent = monotonic()
            try:
                request, left = self._put(self._ownership()), max(0.001, self._held_until - sent)
                answer = await self._calls.write(request, wire.PutResponse, left, is_urgent=True)
            except CairnError:
                due = min(monotonic() + self._ttl / 10, self._held_until)
                continue
            if answer.not_met or not self.is_held():
                break
            self._held_until = sent + self._ttl * _HELD_FRACTION
            due = sent + self._ttl / 3

    def _ownership(self) -> wire.Condition:
        return wire.Condition(value=self._owner)

    def _put(self, condition: wire.Condition) -> wire.PutRequest:
        return wire.PutRequest(
            key=self._key, value=self._owner, ttl_millis=ttl_millis(self._ttl), condition=condition
        )

    async def _delete(self, timeout: float) -> None:
        request = wire.DeleteRequest(key=self._key, condition=self._ownership())
        with contextlib.suppress(CairnError):  # the key expires by itself
            await self._calls.write(request, wire.DeleteResponse, timeout, is_urgent=True)


def _new_owner() -> bytes:
    host = re.sub(r"[^\w.-]|^$", "_", socket.gethostname(), flags=re.ASCII)
    since = strftime("%Y-%m-%dT%H:%M:%SZ", gmtime())
    return f"process {os.getpid()} on {host} since {since} {secrets.token_hex(8)}".encode()


def _busy(owner: bytes) -> CairnError:
    named = _HOLDER.search(owner)  # in an election, commas separate the words
    holder = named[1].decode().replace(",", " ") if named else "somebody else"
    return CairnError("LOCK_BUSY", f"The lock is held by {holder}.")


async def release_all(calls: Calls, open_leases: set[Lease]) -> None:
    """Stops the waiters too, because a release could hand them a lock that nobody then releases."""
    deadline = monotonic() + calls.timeout
    leases = open_leases.copy()
    for lease in leases:
        if not lease._is_released:
            lease.lost.set()
    waiting_until = monotonic() + min(_CLEANUP_SECONDS, calls.timeout)
    for lease in leases:
        if lease._is_waiting and (left := waiting_until - monotonic()) > 0:
            await lease._delete(left)  # has the node answer the queued put at once
    await _briefly(calls, lambda: not any(lease._is_waiting for lease in leases))
    for lease in leases:
        if monotonic() < deadline:  # otherwise no node answers, and the lock expires
            await lease.release()
        lease._wake.put(True)
    await _briefly(calls, lambda: open_leases.isdisjoint(leases))  # others may be releasing


async def _briefly(calls: Calls, condition: Callable[[], bool]) -> None:
    deadline = monotonic() + min(_CLEANUP_SECONDS, calls.timeout)
    while not (condition() or calls.nodes.is_closed) and monotonic() < deadline:
        await calls.nodes.pause(0.005)
