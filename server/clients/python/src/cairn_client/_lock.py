"""Locks, stored in the same way as those of the Java client and `cairn lock`."""

from __future__ import annotations

import contextlib
import os
import random
import secrets
import threading
from time import monotonic

from . import _wire as wire
from ._arguments import ttl_millis
from ._calls import Calls
from ._errors import CairnError, client_closed

_HELD_FRACTION = 7 / 8  # of the time to live, because clocks differ in speed
_WAIT_AT_NODE_SECONDS = 0.25


class Lock:
    """A held lock, which a background thread renews. Thread-safe, and not reentrant."""

    token: int
    """The fencing token. Every later holder has a larger token."""

    lost: threading.Event
    """Set when the lock is lost or its client is closed, but not by `release`."""

    def __init__(self, calls: Calls, open_locks: set[Lock], key: bytes, ttl: float) -> None:
        self.token = 0
        self.lost = threading.Event()
        self._calls = calls
        self._open_locks = open_locks
        self._key = key
        self._ttl = ttl
        self._owner = f"process {os.getpid()} {secrets.token_hex(8)}".encode()
        self._held_until = 0.0
        self._wait_ended = threading.Event()
        self._released = threading.Event()

    @property
    def held(self) -> bool:
        """True as long as nobody else can have the lock."""
        ended = self._released.is_set() or self.lost.is_set() or self._calls.nodes.is_forked()
        return not ended and monotonic() < self._held_until

    def release(self) -> None:
        """Releases the lock. If no node answers, the lock expires instead. May be called twice."""
        if not self._released.is_set() and not self._calls.nodes.is_forked():
            self._released.set()
            self._delete(min(self._ttl, self._calls.timeout))
            self._open_locks.discard(self)

    def __enter__(self) -> Lock:
        return self

    def __exit__(self, *exception: object) -> None:
        self.release()

    def _acquire(self, wait: float) -> None:
        self._open_locks.add(self)
        try:
            sent = self._wait_for_key(wait)
        except BaseException:
            self._released.set()
            self._open_locks.discard(self)
            raise
        finally:
            self._wait_ended.set()
        self._held_until = sent + self._ttl * _HELD_FRACTION
        threading.Thread(target=self._renew, args=(sent,), name="cairn-lock", daemon=True).start()

    def _wait_for_key(self, wait: float) -> float:
        """Returns the time at which the successful request was sent."""
        in_time = monotonic()
        deadline = in_time + wait
        at_node = 0.0
        while not self.lost.is_set():
            sent = monotonic()
            if self._take(at_node):
                if monotonic() < sent + self._ttl / 2 and not self.lost.is_set():
                    return sent
                self._delete(self._calls.timeout)  # confirmed too late to be renewed in time
                if monotonic() > in_time + self._calls.timeout:
                    raise CairnError(
                        "DEADLINE_EXCEEDED", "The lock's ttl is too short to renew it."
                    )
                continue
            in_time = monotonic()
            left = deadline - in_time
            if left <= 0:
                raise CairnError("LOCK_BUSY", "Another holder has the lock.")
            if at_node:  # older nodes answer at once
                self._calls.nodes.closed.wait(sent + random.uniform(0.02, 0.05) - in_time)
            at_node = min(_WAIT_AT_NODE_SECONDS, left, self._ttl / 8, self._calls.timeout / 8)
        raise client_closed()

    def _take(self, wait_at_node: float) -> bool:
        request = self._put(wire.Condition(absent=True))
        request.await_delete_millis = int(wait_at_node * 1000)
        try:
            answer = self._calls.write(request, wire.PutResponse)
        except (CairnError, KeyboardInterrupt) as error:
            if not isinstance(error, CairnError) or error.outcome != "NOT_APPLIED":
                self._delete(min(1.0, self._calls.timeout))
            raise
        if answer.HasField("found") and not answer.found.ttl_millis:
            raise ValueError("the key has a value that never expires, so it is not a lock")
        self.token = answer.version
        return not answer.not_met

    def _renew(self, sent: float) -> None:
        due = sent + self._ttl / 3
        while not self._released.wait(due - monotonic()) and self.held:
            sent = monotonic()
            try:
                request = self._put(self._ownership())
                answer = self._calls.write(
                    request, wire.PutResponse, max(0.001, self._held_until - sent)
                )
            except CairnError:
                due = min(monotonic() + self._ttl / 10, self._held_until)
                continue
            if answer.not_met or not self.held:
                break
            self._held_until = sent + self._ttl * _HELD_FRACTION
            due = sent + self._ttl / 3
        if not self._released.is_set():
            self.lost.set()
            self._open_locks.discard(self)

    def _ownership(self) -> wire.Condition:
        return wire.Condition(value=self._owner)

    def _put(self, condition: wire.Condition) -> wire.PutRequest:
        return wire.PutRequest(
            key=self._key, value=self._owner, ttl_millis=ttl_millis(self._ttl), condition=condition
        )

    def _delete(self, timeout: float) -> None:
        request = wire.DeleteRequest(key=self._key, condition=self._ownership())
        with contextlib.suppress(CairnError):  # the key expires by itself
            self._calls.write(request, wire.DeleteResponse, timeout)


def release_all(locks: set[Lock], timeout: float) -> None:
    """Stops the waiters too, because a release could hand them a lock that nobody then releases."""
    deadline = monotonic() + timeout
    for lock in locks:
        lock.lost.set()
    for lock in locks:
        lock._wait_ended.wait(min(1.0, deadline - monotonic()))
    for lock in locks:
        if monotonic() < deadline:  # otherwise no node answers, and the lock expires
            lock.release()
