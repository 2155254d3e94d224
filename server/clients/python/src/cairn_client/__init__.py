"""The Python client of Cairn, a durable, replicated key-value store. Start with `connect`.

`cairn_client.aio` has the same calls for asyncio.
"""

from ._blocking import Client, Lock, Transaction, Watch, connect
from ._client import Entry, Increment
from ._errors import CairnError, PutAllError
from ._tuples import pack_tuple, unpack_tuple
from ._watch import Change

__all__ = [
    "CairnError",
    "Change",
    "Client",
    "Entry",
    "Increment",
    "Lock",
    "PutAllError",
    "Transaction",
    "Watch",
    "connect",
    "pack_tuple",
    "unpack_tuple",
]
