"""The calls of one connection. Subclasses decide who waits for the socket: a thread, or an event loop."""

import collections
import math
import os
import socket
import threading
import time
from collections.abc import Callable
from typing import Any

from .errors import CellError, _unstarted
from .frames import (
    _CANCEL,
    _CREDIT,
    _END,
    _ERROR,
    _GOAWAY,
    _HAS_METADATA,
    _HEADER,
    _IS_LAST,
    _ITEM,
    _MESSAGE_BYTES_MAX,
    _NO_GENE,
    _PING,
    _PONG,
    _REQUEST,
    _RESPONSE,
    _error_of,
    _fields_of,
    _FrameReader,
    _value_of,
    _Violation,
)
from .packing import _pack_integer

_FIRST_CREDIT = 1 << 18
_READ_BYTES = 1 << 16
_ID_MAX = (1 << 32) - 1
_DEADLINE_KEY = b"\x81\xa8deadline"
_GOAWAY_CODES = {"permission": "PERMISSION_DENIED", "limit": "RESOURCE_EXHAUSTED"}
_GOAWAY_CODES |= dict.fromkeys(("draining", "idle", "done"), "UNAVAILABLE")
_NO_SIGNAL = getattr(socket, "MSG_NOSIGNAL", 0)

#: Silence is counted in steps, so a pause of this process counts as one step and not as the server's fault.
_SILENCE_STEP_SECONDS = 5.0
#: A ping after 30 s, and the end 60 s later. The first step may have begun before the silence.
_SILENT_STEPS_TO_PING, _SILENT_STEPS_MAX = 7, 19


class _Call:
    """One request and what came of it. `deadline` is a time of `time.monotonic`."""

    #: 0 until the request is sent.
    id = 0
    #: The connection's count of bytes at the end of the request.
    request_end = 0
    is_over = False
    error: BaseException | None = None
    #: Whether the call cannot be made again, since an item was taken from the caller or came from the server.
    has_items = False
    is_sending = True
    credit_to_send = credit_to_receive = _FIRST_CREDIT
    credit_to_return = 0

    def __init__(self, index: int, gene: bytes, args: bytes | bytearray, deadline: float, is_stream: bool) -> None:
        self.index, self.gene, self.args, self.deadline, self.is_stream = index, gene, args, deadline, is_stream
        #: The result, or the items that nobody has taken yet. The credit bounds them, and nothing else may: reading
        #: must go on for the other calls.
        self.payloads: collections.deque[bytes] = collections.deque()

    def has_news(self) -> bool:
        return self.is_over or bool(self.payloads)


class _Connection:
    """Methods without an underscore take the lock; the others need it."""

    def __init__(self, peer: socket.socket, service: str) -> None:
        self.socket, self.service = peer, service
        self.pid = os.getpid()
        #: Never taken twice. An RLock knows its owner, which matters after a KeyboardInterrupt.
        self.lock = threading.RLock()
        self.reader = _FrameReader()
        self.calls: dict[int, _Call] = {}
        #: Calls beyond the server's limit.
        self.held: collections.deque[_Call] = collections.deque()
        self.last_id = 0
        self.has_wrapped = False
        self.outbox = bytearray()
        self.bytes_given = self.bytes_sent = 0
        self.can_write = True
        self.is_lost = False
        self.silent_steps = 0
        #: The newest call that the server accepted, and the code and message for the calls that it drops.
        self.goaway: tuple[int, str, str] | None = None
        # What hello and negotiate say.
        self.species: str | None = None
        self.calls_max, self.message_bytes_max = 1024, _MESSAGE_BYTES_MAX
        self.indexes: dict[str, int] = {}
        #: The reserved calls that all callers share, by subject.
        self.questions: dict[str, _Call] = {}

    async def wait(self, call: _Call, condition: Callable[[], bool], deadline: float) -> bool:
        """Waits until a condition about a call holds. False if the deadline passes before."""
        raise NotImplementedError

    def attend(self, call: _Call, items: Any, encode: Callable[[Any], bytearray]) -> None:
        """Sends the items of a call, if it has any, and keeps its streams going while the caller is busy."""
        raise NotImplementedError

    def finalize(self, work: Callable[[], None]) -> None:
        """Has work done that takes the lock. The caller is a finalizer, which may run anywhere."""
        raise NotImplementedError

    def _wake(self, call: _Call) -> None:
        raise NotImplementedError

    def _flush_later(self) -> None:
        raise NotImplementedError

    def _release(self) -> None:
        raise NotImplementedError

    def is_inherited(self) -> bool:
        """After a fork the socket is the parent's, and a thread that the child lacks may hold the lock."""
        return self.pid != os.getpid()

    def is_orphaned(self) -> bool:
        """Whether the process or the event loop that made it is gone."""
        return self.is_inherited()

    def is_usable(self) -> bool:
        return not self.is_lost and self.goaway is None and not self.is_inherited()

    def begin(self, call: _Call) -> _Call:
        with self.lock:
            self._begin(call)
        return call

    def ask(self, subject: str, index: int, args: Callable[[], bytes]) -> _Call:
        """A reserved call that is made once, unless it fails."""
        with self.lock:
            call = self.questions.get(subject)
            if call is None or call.error is not None:
                call = self.questions[subject] = _Call(index, _NO_GENE, args(), math.inf, False)
                self._begin(call)
            return call

    def cancel(self, call: _Call, error: BaseException | None = None) -> None:
        if not self.is_inherited():
            with self.lock:
                self._cancel(call, error)

    def take(self, call: _Call) -> bytes:
        """The next item of a stream; its credit goes back to the server."""
        with self.lock:
            payload = call.payloads.popleft()
            call.credit_to_return += _HEADER.size + len(payload)
            if call.credit_to_return >= _FIRST_CREDIT // 2 and not call.is_over:
                amount = bytearray()
                _pack_integer(amount, call.credit_to_return)
                call.credit_to_receive, call.credit_to_return = call.credit_to_receive + call.credit_to_return, 0
                self._send(_CREDIT, call.id, amount)
            return payload

    async def wants_item(self, call: _Call) -> bool:
        """Waits for credit. False if the server takes no further item."""

        def is_decided() -> bool:
            return call.is_over or not call.is_sending or (call.id != 0 and self.can_write and call.credit_to_send > 0)

        if not is_decided():
            await self.wait(call, is_decided, math.inf)
        with self.lock:
            is_wanted = call.is_sending and not call.is_over
            call.has_items |= is_wanted
            return is_wanted

    def send_item(self, call: _Call, payload: bytearray | None) -> None:
        """Sends an item, or with None the end."""
        with self.lock:
            if call.is_over or not call.is_sending:
                return
            if payload is None:
                self._send(_END, call.id)
            elif len(payload) > self.message_bytes_max:
                self._cancel(call, CellError("RESOURCE_EXHAUSTED", self._too_long("an item", len(payload))))
            else:
                call.credit_to_send -= _HEADER.size + len(payload)
                self._send(_ITEM, call.id, payload)

    def close(self) -> None:
        if not self.is_inherited():
            with self.lock:
                self._lose("CANCELLED", f"the client of {self.service} was closed")

    def _count_silence(self) -> None:
        """Runs after each step of waiting. Whatever the server sends resets the count."""
        self.silent_steps = self.silent_steps + 1 if self.calls else 0
        if self.silent_steps == _SILENT_STEPS_TO_PING:
            self._send(_PING, 0)
        elif self.silent_steps == _SILENT_STEPS_MAX:
            self._lose("UNAVAILABLE", f"{self.service} has stopped answering")

    def _begin(self, call: _Call) -> None:
        if self.is_lost or self.goaway is not None:
            code, message = self.goaway[1:] if self.goaway else ("UNAVAILABLE", f"{self.service} has gone")
            return self._finish(call, _unstarted(code, message))
        if len(self.calls) >= self.calls_max:
            return self.held.append(call)
        payload, flags = call.args, 0
        if call.deadline != math.inf:
            payload, flags = bytearray(_DEADLINE_KEY), _HAS_METADATA
            _pack_integer(payload, min(max(1, math.ceil((call.deadline - time.monotonic()) * 1000)), (1 << 31) - 1))
            payload += call.args
        if len(payload) > self.message_bytes_max:
            return self._finish(call, _unstarted("RESOURCE_EXHAUSTED", self._too_long("a request", len(payload))))
        while call.id == 0 or call.id in self.calls:
            self.has_wrapped |= self.last_id == _ID_MAX
            call.id = self.last_id = self.last_id % _ID_MAX + 1
        self.calls[call.id] = call
        call.request_end = self.bytes_given + _HEADER.size + len(payload)
        self._write(_HEADER.pack(len(payload), _REQUEST, flags, call.index, call.id, call.gene) + payload)

    def _too_long(self, what: str, size: int) -> str:
        return f"{self.service} takes at most {self.message_bytes_max} bytes, found {what} of {size}"

    def _cancel(self, call: _Call, error: BaseException | None) -> None:
        if call.is_over:
            return
        if call.id != 0:
            self._send(_CANCEL, call.id)
        self._finish(call, error or CellError("CANCELLED", "the call was cancelled"))

    def _finish(self, call: _Call, error: BaseException | None) -> None:
        call.error, call.is_over = error, True
        self._wake(call)
        if self.calls.pop(call.id, None) is None:
            return
        while self.held and len(self.calls) < self.calls_max:
            self._begin_held()
        if self.goaway is not None and not self.calls:
            self._lose()

    def _begin_held(self) -> None:
        call = self.held.popleft()
        if not call.is_over:
            self._begin(call)
            self._wake(call)

    def _lose(self, code: str | None = None, message: str = "") -> None:
        """Ends the connection and its calls. Without a code, the server ended it."""
        if self.is_lost:
            return
        self.is_lost, self.can_write = True, False
        if code is None:
            code, message = (
                self.goaway[1:] if self.goaway else ("UNAVAILABLE", f"lost the connection to {self.service}")
            )
        calls, self.calls = self.calls, {}
        for call in [*calls.values(), *(call for call in self.held if not call.is_over)]:
            is_newer = self.goaway is not None and 0 < (call.id - self.goaway[0]) & _ID_MAX < 1 << 31
            is_unstarted = call.id == 0 or call.request_end > self.bytes_sent or is_newer
            error = _unstarted if is_unstarted else CellError
            self._finish(call, error(code, message, code in ("UNAVAILABLE", "RESOURCE_EXHAUSTED")))
        self.held.clear()
        self._release()

    def _send(self, kind: int, call_id: int, payload: bytes | bytearray = b"", last8: bytes = _NO_GENE) -> None:
        self._write(_HEADER.pack(len(payload), kind, 0, 0, call_id, last8) + payload)

    def _write(self, data: bytes) -> None:
        """Never waits: a server stops reading from a client that does not take its answers."""
        self.bytes_given += len(data)
        was_empty = not self.outbox
        self.outbox += data
        if was_empty and not self._flush():
            self._flush_later()

    def _flush(self) -> bool:
        """Sends what the socket takes. True if nothing is left."""
        try:
            if self.can_write:
                count = self.socket.send(self.outbox, _NO_SIGNAL)
                self.bytes_sent += count
                del self.outbox[:count]
        except BlockingIOError:
            pass
        except OSError:
            # Reading finds the end, and perhaps a goaway before it.
            self.can_write = False
        except BaseException:
            self._lose("UNAVAILABLE", f"writing to {self.service} was interrupted")
            raise
        if not self.can_write:
            self.outbox.clear()
        return not self.outbox

    def _read(self) -> None:
        """Takes what the socket has."""
        try:
            data = self.socket.recv(_READ_BYTES)
            if not data:
                return self._lose()
            self.silent_steps = 0
            for frame in self.reader.frames(data):
                self._receive(*frame)
        except BlockingIOError:
            pass
        except OSError:
            self._lose()
        except _Violation as violation:
            self._lose("INTERNAL", f"{self.service} broke the protocol: {violation}")
        except BaseException:
            self._lose("UNAVAILABLE", f"reading from {self.service} was interrupted")
            raise

    def _receive(self, kind: int, flags: int, call_id: int, last8: bytes, payload: bytes | None) -> None:
        if kind == _PING:
            self._send(_PONG, call_id, last8=last8)
        elif kind == _GOAWAY:
            self._receive_goaway(call_id, _fields_of(payload or b""))
        elif kind != _PONG and call_id in self.calls:
            self._receive_for(self.calls[call_id], kind, flags, payload)
        elif kind <= _END and not (self.has_wrapped or 0 < call_id <= self.last_id):
            raise _Violation(f"an answer to the call {call_id}, which was never made")

    def _receive_goaway(self, last_accepted: int, fields: dict[Any, Any]) -> None:
        code = _GOAWAY_CODES.get(str(fields.get("reason")), "INTERNAL")
        self.goaway = (last_accepted, code, f"{self.service} ended the connection: {fields.get('message')}")
        while self.held:
            self._begin_held()
        if not self.calls:
            self._lose()

    def _receive_for(self, call: _Call, kind: int, flags: int, payload: bytes | None) -> None:
        if payload is None:
            message = f"{self.service} sent more than {_MESSAGE_BYTES_MAX} bytes at once"
            return self._cancel(call, CellError("RESOURCE_EXHAUSTED", message))
        if kind == _ERROR:
            return self._finish(call, _error_of(payload))
        if kind <= _END and call.is_stream == (kind == _RESPONSE):
            raise _Violation("a single result for a stream" if call.is_stream else "a stream for a single result")
        if kind == _CANCEL:
            call.is_sending = False
        elif kind == _CREDIT:
            amount = _value_of(payload)
            if type(amount) not in (int, float) or amount < 0 or amount % 1 != 0:
                raise _Violation("a credit that is no unsigned integer")
            call.credit_to_send += amount
        elif kind == _ITEM:
            if call.credit_to_receive <= 0:
                raise _Violation("an item without credit")
            call.credit_to_receive -= _HEADER.size + len(payload)
            call.has_items = True
        if kind in (_RESPONSE, _ITEM):
            call.payloads.append(payload)
        if kind in (_RESPONSE, _END) or flags == _IS_LAST:
            self._finish(call, None)
        else:
            self._wake(call)
