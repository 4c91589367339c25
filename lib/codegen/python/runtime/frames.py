"""The frames of the protocol, and the errors that they carry."""

import struct
from collections.abc import Iterator
from typing import Any

from .errors import _CODES, CellError, _Mismatch
from .unions import _UNKNOWN

_HEADER = struct.Struct("<IBBHI8s")
_REQUEST, _RESPONSE, _ERROR, _ITEM, _END, _CANCEL, _CREDIT, _PING, _PONG, _GOAWAY = range(1, 11)
_HAS_METADATA, _IS_LAST = 1, 2
_NO_GENE = bytes(8)
_MESSAGE_BYTES_MAX = 1 << 24

#: The longest payload of each kind that a server may send. None: a longer one ends its call, not the connection.
_PAYLOAD_BYTES_MAX = {_RESPONSE: None, _ERROR: None, _ITEM: None, _CREDIT: 9, _GOAWAY: 4096}
_PAYLOAD_BYTES_MAX |= {_END: 0, _CANCEL: 0, _PING: 0, _PONG: 0}


class _Violation(Exception):
    """The server broke the protocol."""


#: Kind, flags, call id, the last eight bytes of the header, and the payload unless it is too long.
_Frame = tuple[int, int, int, bytes, bytes | None]


class _FrameReader:
    """Cuts frames out of the bytes of a connection."""

    def __init__(self) -> None:
        #: The beginning of a frame, and how many bytes it needs before it is worth another look.
        self.begun, self.bytes_needed = bytearray(), 0
        self.bytes_to_drop = 0

    def frames(self, data: bytes) -> Iterator[_Frame]:
        if self.begun:
            self.begun += data
            if len(self.begun) < self.bytes_needed:
                return
            data, self.begun = bytes(self.begun), bytearray()
        at, size = self.bytes_to_drop, len(data)
        while at < size:
            start = at + _HEADER.size
            if start > size:
                self.begun, self.bytes_needed, at = bytearray(data[at:]), _HEADER.size, size
                break
            length, kind, flags, _, call_id, last8 = _HEADER.unpack_from(data, at)
            limit = _PAYLOAD_BYTES_MAX.get(kind, -1)
            if (limit is not None and length > limit) or (flags and (kind, flags) != (_ITEM, _IS_LAST)):
                raise _Violation(f"a frame of kind {kind} with flags {flags} and {length} bytes")
            end, is_too_long = start + length, length > _MESSAGE_BYTES_MAX
            if end > size and not is_too_long:
                self.begun, self.bytes_needed, at = bytearray(data[at:]), end - at, size
            else:
                yield kind, flags, call_id, last8, None if is_too_long else data[start:end]
                at = end
        self.bytes_to_drop = at - size


def _value_of(payload: bytes) -> Any:
    """The value of a payload that has no schema; None if it has none."""
    try:
        return _UNKNOWN.decode(payload)
    except _Mismatch:
        return None


def _fields_of(payload: bytes) -> dict[Any, Any]:
    fields = _value_of(payload)
    return fields if isinstance(fields, dict) else {}


def _error_of(payload: bytes) -> CellError:
    fields = _fields_of(payload)
    code, message, retryable = fields.get("code"), fields.get("message"), fields.get("retryable")
    if not isinstance(code, str) or not isinstance(message, str):
        return CellError("INTERNAL", "the server sent an error that cannot be read")
    code = code if code in _CODES else "UNKNOWN"
    return CellError(code, message, retryable if isinstance(retryable, bool) else None, fields.get("data"))
