"""The client for asyncio. Start with `connect`."""

from ._client import Client, Entry, Increment, connect
from ._errors import CairnError, PutAllError
from ._lock import Lock
from ._scan import Scan
from ._transaction import Transaction
from ._tuples import pack_tuple, unpack_tuple
from ._watch import Change, Watch

__all__ = [
    "CairnError",
    "Change",
    "Client",
    "Entry",
    "Increment",
    "Lock",
    "PutAllError",
    "Scan",
    "Transaction",
    "Watch",
    "connect",
    "pack_tuple",
    "unpack_tuple",
]
