"""The client for asyncio. The event loop reads and writes the socket."""

import asyncio
import math
import socket
import time
from collections.abc import AsyncIterable, AsyncIterator, Callable
from typing import Any, Self

from .channel import _Channel
from .client import _Client, _Stream
from .connection import _SILENCE_STEP_SECONDS, _Call, _Connection
from .methods import _Method, _Result


class _AsyncConnection(_Connection):
    def __init__(self, peer: socket.socket, service: str) -> None:
        super().__init__(peer, service)
        self.loop = asyncio.get_running_loop()
        self.waiters: dict[_Call, list[asyncio.Future[None]]] = {}
        self.senders: dict[_Call, asyncio.Task[None]] = {}
        self.has_step_timer = False
        self.loop.add_reader(peer, self.on_readable)

    def is_orphaned(self) -> bool:
        # Each asyncio.run has a loop of its own.
        return self.loop.is_closed() or self.is_inherited()

    def is_usable(self) -> bool:
        return self.loop is asyncio.get_running_loop() and super().is_usable()

    def on_readable(self) -> None:
        with self.lock:
            self._read()

    def on_writable(self) -> None:
        with self.lock:
            if self._flush() and not self.is_lost:
                self.loop.remove_writer(self.socket)

    def on_step(self) -> None:
        with self.lock:
            self._count_silence()
        self.has_step_timer = False
        if self.calls:
            self.time_step()

    def time_step(self) -> None:
        self.has_step_timer = True
        self.loop.call_later(_SILENCE_STEP_SECONDS, self.on_step)

    async def wait(self, call: _Call, condition: Callable[[], bool], deadline: float) -> bool:
        if not self.has_step_timer:
            self.time_step()
        while not condition():
            seconds = deadline - time.monotonic()
            if seconds <= 0:
                return False
            woken = self.loop.create_future()
            self.waiters.setdefault(call, []).append(woken)
            timer = None if seconds == math.inf else self.loop.call_later(seconds, self._wake, call)
            try:
                await woken
            finally:
                if timer is not None:
                    timer.cancel()
        return True

    def _wake(self, call: _Call) -> None:
        if self.loop.is_closed():
            return
        for woken in self.waiters.pop(call, ()):
            if not woken.done():
                woken.set_result(None)
        if call in self.senders and (call.is_over or not call.is_sending):
            self.senders[call].cancel()

    def _flush_later(self) -> None:
        self.loop.add_writer(self.socket, self.on_writable)

    def _release(self) -> None:
        self.loop.remove_reader(self.socket)
        self.loop.remove_writer(self.socket)
        self.socket.close()

    def attend(self, call: _Call, items: Any, encode: Callable[[Any], bytearray]) -> None:
        if items is not None:
            self.senders[call] = self.loop.create_task(self._send_items(call, items, encode))
            self.senders[call].add_done_callback(lambda _: self.senders.pop(call))

    async def _send_items(self, call: _Call, items: Any, encode: Callable[[Any], bytearray]) -> None:
        try:
            if not await self.wants_item(call):
                return
            async for item in items if isinstance(items, AsyncIterable) else _each(items):
                self.send_item(call, encode(item))
                if not await self.wants_item(call):
                    return
            self.send_item(call, None)
        except Exception as error:
            self.cancel(call, error)

    def finalize(self, work: Callable[[], None]) -> None:
        if self.is_inherited():
            return
        try:
            self.loop.call_soon_threadsafe(work)
        except RuntimeError:
            # The loop is closed, so nothing else uses the connection.
            work()


async def _each(items: Any) -> AsyncIterator[Any]:
    for item in items:
        yield item


class _AsyncChannel(_Channel):
    def wrap(self, peer: socket.socket) -> _Connection:
        return _AsyncConnection(peer, self.service)

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)


class AsyncStream(_Stream[_Result]):
    """The items of a streamed result. Closing it, or dropping the last reference to it, cancels the call."""

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> _Result:
        found = await self._next()
        if found is None:
            raise StopAsyncIteration
        return found[0]

    async def aclose(self) -> None:
        """Cancels the call, unless it is over."""
        self._leave()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        self._leave()


class _AsyncClient(_Client):
    _channel_class = _AsyncChannel

    async def connect(self) -> None:
        """Connects now instead of at the first call."""
        await self._connect()

    async def close(self) -> None:
        """Ends the connection. Open and later calls fail with CANCELLED."""
        self._channel.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def _call(self, method: _Method[_Result], args: tuple[Any, ...], items: Any = None) -> _Result:
        return await self._result(method, args, items)
