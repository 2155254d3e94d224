"""The endpoints and credentials of a client, from its arguments or the environment."""

import contextlib
import ipaddress
import os
import re
from collections.abc import Sequence
from pathlib import Path

File = str | os.PathLike[str]

# Without it, a node forwards no batch, and sends the client away while it is cut off.
_FORWARD = ("cairn-forward", "on")


def parse_endpoints(given: str | Sequence[str] | None) -> list[str]:
    if given is None:
        given = os.environ.get("CAIRN_ENDPOINTS") or "127.0.0.1:7400"
    endpoints = given.split(",") if isinstance(given, str) else given
    if not endpoints:
        raise ValueError("give at least one endpoint")
    return [_endpoint(str(each).strip()) for each in endpoints]


def _endpoint(text: str) -> str:
    match = re.fullmatch(r"([\w.-]+|\[[\w:.%]+\])(?::([0-9]+))?", text)
    if not match or not 0 < (port := int(match[2] or 7400)) < 65536:
        raise ValueError(f"an endpoint must be host:port, not {text!r}")
    return f"{match[1]}:{port}"


class Credentials:
    """The contents of the TLS files and the token."""

    def __init__(
        self,
        ca: File | None,
        certificate: File | None,
        key: File | None,
        token: str | None,
        token_file: File | None,
        insecure: bool | None,
    ) -> None:
        if insecure is None:
            insecure = os.environ.get("CAIRN_CLIENT_INSECURE", "").lower() == "true"
        if not isinstance(insecure, bool):
            raise TypeError(f"insecure must be bool, not {type(insecure).__name__}")
        self._insecure = insecure
        if token is not None and token_file is not None:
            raise ValueError("give either token or token_file")
        self._ca = _path(ca, "CAIRN_CLIENT_TLS_CA")
        self._certificate = _path(certificate, "CAIRN_CLIENT_TLS_CERTIFICATE")
        self._key = _path(key, "CAIRN_CLIENT_TLS_KEY")
        self._token = token
        self._token_file = _path(token_file, "CAIRN_CLIENT_TOKEN_FILE") if token is None else None
        if bool(self._certificate) != bool(self._key):
            raise ValueError("tls_certificate and tls_key must be given together")
        if self._certificate and not self._ca:
            raise ValueError("tls_certificate needs tls_ca, which turns TLS on")
        self._load()

    def check_endpoints(self, endpoints: list[str]) -> None:
        """Refuses to send a token in clear. The client connects to no other addresses."""
        if self._ca or self._insecure or not (self._token or self._token_file):
            return
        for endpoint in endpoints:
            if not _is_loopback(endpoint.rpartition(":")[0].strip("[]")):
                raise ValueError(
                    f"the token would travel in clear to {endpoint}: give tls_ca, or on a network"
                    " that you trust, insecure=True or CAIRN_CLIENT_INSECURE=true"
                )

    def reload(self) -> None:
        """Picks up rotated files. Keeps the previous contents while a file is unusable."""
        with contextlib.suppress(OSError, ValueError):
            self._load()

    def _load(self) -> None:
        self.ca, self.certificate, self.key = map(_pem, (self._ca, self._certificate, self._key))
        token = _read_token(self._token_file) if self._token_file else self._token
        if token is not None and not re.fullmatch(r"[!-~]+", token):
            raise ValueError("a token must be one word of printable ASCII characters")
        self.metadata = (_FORWARD, ("authorization", f"Bearer {token}")) if token else (_FORWARD,)


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host.lower() == "localhost"


def _read_token(file: Path) -> str:
    """A failure does not name the file: its name may be the token, given by mistake."""
    try:
        return file.read_text("utf-8-sig").strip()
    except OSError as error:
        failure = OSError(error.errno, f"the token file cannot be read: {error.strerror}")
    raise failure


def _path(given: File | None, variable: str) -> Path | None:
    name = os.environ.get(variable) if given is None else given
    if "-----BEGIN" in str(name):  # other errors quote the path
        raise ValueError("a TLS setting must be the path of a file, not its contents")
    return Path(name).absolute() if name else None


def _pem(file: Path | None) -> bytes | None:
    if file is None:
        return None
    content = file.read_bytes()
    if b"-----END " not in content:
        raise ValueError(f"{file} is not a PEM file")
    return content
