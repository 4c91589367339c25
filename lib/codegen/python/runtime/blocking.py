"""The client for threads. A caller that waits reads the socket itself, so a plain call involves no other thread."""

import contextlib
import math
import select
import socket
import threading
import time
from collections.abc import Callable, Coroutine, Iterable
from typing import Any, Self

from .channel import _Channel
from .client import _Client, _Stream
from .connection import _SILENCE_STEP_SECONDS, _Call, _Connection
from .methods import _Method, _Result

#: Longer waits overflow the system's timers.
_WAIT_SECONDS_MAX = 3600.0


def _complete(coroutine: Coroutine[Any, Any, _Result]) -> _Result:
    """Runs a coroutine that never suspends."""
    try:
        coroutine.send(None)
    except StopIteration as stop:
        result: _Result = stop.value
        return result
    raise RuntimeError("a blocking call was suspended")


def _in_background(work: Callable[[], object]) -> None:
    threading.Thread(target=work, name="cell client", daemon=True).start()


class _BlockingConnection(_Connection):
    def __init__(self, peer: socket.socket, service: str) -> None:
        super().__init__(peer, service)
        self.changed = threading.Condition(self.lock)
        self.readable = select.poll()
        self.readable.register(peer, select.POLLIN)
        # Another thread may end the reader's call. A byte on this pair then ends the reader's poll.
        self.bell, self.bell_rope = socket.socketpair()
        self.readable.register(self.bell, select.POLLIN)
        #: The call whose caller is inside poll.
        self.polling: _Call | None = None
        self.has_flusher = self.has_rung = False
        self.followers = 0
        self.step_end = time.monotonic() + _SILENCE_STEP_SECONDS

    async def wait(self, call: _Call, condition: Callable[[], bool], deadline: float) -> bool:
        with self.lock:
            while not condition():
                now = time.monotonic()
                if now >= deadline:
                    return False
                seconds = (deadline if deadline < self.step_end else self.step_end) - now
                if seconds <= 0:
                    self.step_end = now + _SILENCE_STEP_SECONDS
                    self._count_silence()
                elif self.polling is not None:
                    self._follow(seconds)
                else:
                    self._lead(call, seconds)
            return True

    def _follow(self, seconds: float) -> None:
        self.followers += 1
        try:
            self.changed.wait(seconds)
        finally:
            self.followers -= 1

    def _lead(self, call: _Call, seconds: float) -> None:
        """Reads once for all callers. Afterwards any of them may take over."""
        try:
            self.polling = call
            self._poll(self.readable, seconds)
            self.polling = None
            if self.has_rung:
                self.has_rung = False
                self.bell.recv(1)
            if not self.is_lost:
                self._read()
        finally:
            self.polling = None
            if self.followers:
                self.changed.notify_all()
            if self.is_lost:
                self._release()

    def _poll(self, poll: "select.poll", seconds: float) -> None:
        try:
            self.lock.release()
            poll.poll(seconds * 1000)
        finally:
            try:
                self.lock.acquire()
            except BaseException:
                # Ctrl-C came just before or just after this thread got the lock.
                if not self._is_held():
                    self.lock.acquire()
                raise

    def _is_held(self) -> bool:
        """Whether this thread has the lock: only then may it notify."""
        try:
            self.changed.notify(0)
        except RuntimeError:
            return False
        return True

    def _wake(self, call: _Call) -> None:
        if self.polling is call and not self.has_rung:
            self.has_rung = True
            self.bell_rope.send(b"!")
        if self.followers:
            self.changed.notify_all()

    def _flush_later(self) -> None:
        if not self.has_flusher:
            self.has_flusher = True
            _in_background(self._flush_all)

    def _flush_all(self) -> None:
        with self.lock:
            writable = select.poll()
            writable.register(self.socket, select.POLLOUT)
            while not self._flush():
                self._poll(writable, _WAIT_SECONDS_MAX)
            self.has_flusher = False
            if self.is_lost:
                self._release()

    def _release(self) -> None:
        """The shutdown ends every poll. The descriptor is closed only when no thread uses it."""
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        if self.polling is None and not self.has_flusher:
            for descriptor in (self.socket, self.bell, self.bell_rope):
                descriptor.close()

    def attend(self, call: _Call, items: Any, encode: Callable[[Any], bytearray]) -> None:
        if items is not None:
            _in_background(lambda: self._send_items(call, items, encode))
        if call.is_stream:
            # The server's pings need an answer while the caller is busy with an item.
            _in_background(lambda: _complete(self.wait(call, lambda: call.is_over, math.inf)))

    def _send_items(self, call: _Call, items: Iterable[Any], encode: Callable[[Any], bytearray]) -> None:
        try:
            if not _complete(self.wants_item(call)):
                return
            for item in items:
                self.send_item(call, encode(item))
                if not _complete(self.wants_item(call)):
                    return
            self.send_item(call, None)
        except BaseException as error:
            self.cancel(call, error)

    def finalize(self, work: Callable[[], None]) -> None:
        if self.is_inherited():
            return
        # The collector may have interrupted this very thread while it holds the lock.
        if self._is_held():
            with contextlib.suppress(RuntimeError):
                _in_background(work)
        else:
            work()


class _BlockingChannel(_Channel):
    def wrap(self, peer: socket.socket) -> _Connection:
        return _BlockingConnection(peer, self.service)

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)


class Stream(_Stream[_Result]):
    """The items of a streamed result. Closing it, or dropping the last reference to it, cancels the call."""

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> _Result:
        found = _complete(self._next())
        if found is None:
            raise StopIteration
        return found[0]

    def close(self) -> None:
        """Cancels the call, unless it is over."""
        self._leave()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._leave()


class _BlockingClient(_Client):
    _channel_class = _BlockingChannel

    def connect(self) -> None:
        """Connects now instead of at the first call."""
        _complete(self._connect())

    def close(self) -> None:
        """Ends the connection. Open and later calls fail with CANCELLED."""
        self._channel.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _call(self, method: _Method[_Result], args: tuple[Any, ...], items: Any = None) -> _Result:
        return _complete(self._result(method, args, items))
