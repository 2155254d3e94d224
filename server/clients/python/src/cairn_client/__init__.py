"""The Python client of Cairn, a durable, replicated key-value store. Start with `connect`."""

from ._client import Client, Entry, connect
from ._errors import CairnError
from ._lock import Lock
from ._transaction import Transaction
from ._watch import Change, Watch

__all__ = ["CairnError", "Change", "Client", "Entry", "Lock", "Transaction", "Watch", "connect"]
