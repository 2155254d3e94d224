"""The error of a failed call."""

from typing import Literal

Outcome = Literal["NOT_APPLIED", "APPLIED_BELOW_LEVEL", "UNKNOWN"]


class CairnError(Exception):
    """A call has failed, and the client has stopped retrying.

    `reason` is a name from the manual's table of errors, such as "NOT_A_NUMBER". `outcome` says
    whether the write happened, considering all attempts. For a read it is "NOT_APPLIED".
    """

    reason: str
    message: str
    outcome: Outcome

    def __init__(self, reason: str, message: str, outcome: Outcome = "NOT_APPLIED") -> None:
        super().__init__(reason, message, outcome)
        self.reason = reason
        self.message = message
        self.outcome = outcome

    def __str__(self) -> str:
        doubt = " (The write may have been applied.)" if self.outcome == "UNKNOWN" else ""
        return f"{self.reason}: {self.message}{doubt}"


class PutAllError(CairnError):
    """A `put_all` has not written all its entries. The reason is that of the first failure.

    A position counts the entries in the order of iteration, from 0. Those from `entries_read` on
    were never sent. Those before it were written, unless `failures` has their position.
    """

    entries_read: int
    failures: dict[int, CairnError]

    def __init__(self, entries_read: int, failures: dict[int, CairnError]) -> None:
        first = next(iter(failures.values()))
        refused = sum(each.outcome == "NOT_APPLIED" for each in failures.values())
        super().__init__(
            first.reason,
            f"{len(failures)} of {entries_read} entries failed. The first: {first.message}",
            "NOT_APPLIED" if refused == entries_read else "UNKNOWN",
        )
        self.args = (entries_read, failures)  # for pickle
        self.entries_read = entries_read
        self.failures = failures


def client_closed() -> CairnError:
    return CairnError("CLIENT_CLOSED", "The client is closed.")
