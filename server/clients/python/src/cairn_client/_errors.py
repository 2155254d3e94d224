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


def client_closed() -> CairnError:
    return CairnError("CLIENT_CLOSED", "The client is closed.")
