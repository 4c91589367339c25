"""The fields of a record that a newer release has added. They go back to the service that sent them, and nowhere else.

A result is a plain dict, and must not show them to `json` or a log. So its keys hold them: `{**user}`, `dict(user)`,
`user.copy()` and `save(**user)` all pass the same key objects on.
"""

import datetime
from collections.abc import Iterable
from typing import Any, ClassVar

from .errors import _Mismatch
from .packing import (
    _NIL,
    _pack_bigint,
    _pack_bytes,
    _pack_date,
    _pack_integer,
    _pack_list_header,
    _pack_map_header,
    _pack_number,
    _pack_text,
)
from .unpacking import _Broken


class _Carried:
    """The undeclared entries of one record, as plain values."""

    #: Until a record has carried anything, no writer looks at keys.
    exists: ClassVar[bool] = False

    def __init__(self, service: str, entries: dict[str, Any]) -> None:
        self.service, self.entries = service, entries
        _Carried.exists = True

    def attach(self, record: dict[Any, Any]) -> dict[Any, Any]:
        """A copy of the record that carries the entries."""
        if not record:
            return _EmptyCarrier(self)
        return {_CarrierKey.of(key, self): value for key, value in record.items()}


class _CarrierKey(str):
    carried: _Carried

    @classmethod
    def of(cls, name: str, carried: _Carried) -> str:
        key = cls(name)
        key.carried = carried
        return key

    def __deepcopy__(self, memo: Any) -> str:
        return self

    def __reduce__(self) -> tuple[Any, ...]:
        return str, (str(self),)


class _EmptyCarrier(dict[Any, Any]):
    """A record that has no key yet to hold the entries."""

    def __init__(self, carried: _Carried) -> None:
        self.carried = carried

    def __setitem__(self, key: Any, value: Any) -> None:
        super().__setitem__(_CarrierKey.of(key, self.carried) if type(key) is str else key, value)

    def __reduce__(self) -> tuple[Any, ...]:
        return dict, (dict(self),)


def _carried_by(record: Iterable[Any]) -> _Carried | None:
    if type(record) is _EmptyCarrier:
        return record.carried
    return next((key.carried for key in record if type(key) is _CarrierKey), None)


def _pack_plain(out: bytearray, value: Any) -> None:
    """Writes a plain value as it came. No type says whether an integer is a bigint, so its width does."""
    if value is None or type(value) is bool:
        out.append(_NIL if value is None else 0xC2 + value)
    elif type(value) is int and -(1 << 31) <= value < 1 << 32:
        _pack_integer(out, value)
    elif isinstance(value, int):
        _pack_bigint(out, value, False)
    elif isinstance(value, float):
        _pack_number(out, value)
    elif isinstance(value, str):
        _pack_text(out, value)
    elif isinstance(value, bytes):
        _pack_bytes(out, value)
    elif isinstance(value, datetime.datetime):
        _pack_date(out, value)
    elif isinstance(value, _Broken):
        raise _Mismatch(f"a field of a newer release cannot be sent back: {value.problem}")
    elif isinstance(value, dict):
        _pack_map_header(out, len(value))
        for key, part in value.items():
            _pack_plain(out, key)
            _pack_plain(out, part)
    else:
        _pack_list_header(out, len(value))
        for part in value:
            _pack_plain(out, part)
