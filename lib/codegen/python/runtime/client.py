"""What blocking and asynchronous clients have in common."""

import copy
import math
import os
import time
from typing import Any, ClassVar, Generic, Self

from .carried import _Carried
from .channel import _Channel
from .connection import _Call, _Connection
from .errors import CellError
from .methods import _Method, _Result
from .sockets import _SERVICE_NAME, _in_app, _in_stage, _run_folder


class _Client:
    _channel_class: ClassVar[type[_Channel]]
    #: The service's name, its species, its types for negotiation, and the fingerprint of its positions.
    _schema: ClassVar[tuple[str, str, str, str]]
    #: What the keywords of one call carry.
    _carried: _Carried | None = None

    def __init__(
        self, *, service: str | None = None, home: str | os.PathLike[str] | None = None, timeout: float | None = None
    ) -> None:
        """Makes a client. It connects at its first call.

        `service` is the name under which the service runs, if that is not the schema's. `home` replaces $CELL_HOME.
        `timeout` is how many seconds each call may take; without it only the server's limit holds.
        """
        name, species, types, positions = self._schema
        if service is not None and not _SERVICE_NAME.fullmatch(service):
            raise CellError(
                "INVALID_ARGUMENT", f"expected a name of lower-case letters, digits and -, found {service!r}"
            )
        self._channel = self._channel_class(_run_folder(home), _in_stage(_in_app(service or name)), species, types)
        self._channel.positions = positions
        self._timeout = _checked_timeout(timeout)

    def with_timeout(self, seconds: float | None) -> Self:
        """A client on the same connection whose calls may take so long. A stream counts as a whole."""
        other = copy.copy(self)
        other._timeout = _checked_timeout(seconds)
        return other

    def _deadline(self) -> float:
        return time.monotonic() + self._timeout

    def _encode(self, method: _Method[Any], args: tuple[Any, ...], items: Any) -> bytearray:
        if self._carried is not None and isinstance(args[0], dict):
            args = (self._carried.attach(args[0]),)
        return method.encode_args(args, items, self._channel.service)

    async def _result(self, method: _Method[_Result], args: tuple[Any, ...], items: Any) -> _Result:
        _, call = await self._channel.open(method, self._encode(method, args, items), items, self._deadline())
        return method.decode(call.payloads[0], self._channel.service)

    async def _connect(self) -> None:
        await self._channel.open(None, bytearray(), None, self._deadline())


def _checked_timeout(seconds: float | None) -> float:
    if seconds is None:
        return math.inf
    if not isinstance(seconds, int | float) or math.isnan(seconds):
        raise CellError("INVALID_ARGUMENT", f"expected a timeout in seconds, found {seconds!r}")
    return seconds


class _Stream(Generic[_Result]):
    """A streamed result. The call is made when the first item is asked for."""

    _open: tuple[_Connection, _Call] | None = None
    _is_over = False

    def __init__(self, client: _Client, method: _Method[_Result], args: tuple[Any, ...], items: Any) -> None:
        self._channel, self._deadline = client._channel, client._deadline()
        self._method, self._args, self._items = method, client._encode(method, args, items), items

    async def _next(self) -> tuple[_Result] | None:
        """The next item, or None at the end."""
        if self._is_over:
            return None
        try:
            self._open = self._open or await self._channel.open(self._method, self._args, self._items, self._deadline)
            connection, call = self._open
            if connection.is_orphaned():
                message = "the stream belongs to the process or the event loop that began it"
                raise CellError("FAILED_PRECONDITION", f"reading {connection.service}.{self._method.name}: {message}")
            if not call.has_news():
                await connection.wait(call, call.has_news, self._deadline)
            if not call.is_over and time.monotonic() >= self._deadline:
                raise self._channel.late(self._method)
            if call.payloads:
                return (self._method.decode(connection.take(call), self._channel.service),)
            if call.error is not None and not self._is_over:
                raise call.error
            return None
        except BaseException:
            self._leave()
            raise

    def _leave(self) -> None:
        self._is_over = True
        if self._open is not None:
            self._open[0].cancel(self._open[1])

    def __del__(self) -> None:
        if self._open is not None:
            connection, call = self._open
            connection.finalize(lambda: connection.cancel(call))
