"""From a service's name to an answer: finding, negotiating and repeating.

This is written once, as coroutines. Those of a blocking client never suspend, so it needs no event loop.
"""

import math
import os
import random
import socket
import threading
import time
from typing import Any

from .connection import _Call, _Connection
from .containers import _Slot
from .errors import CellError, _is_unstarted, _unstarted
from .frames import _fields_of
from .methods import _Method
from .scalars import _STRING
from .sockets import _dial, _dial_local, _is_starting

_HELLO, _NEGOTIATE = 0xFFFF, 0xFFFD
_AGENT = "nucleus"
_REACH: _Method[str] = _Method(
    "reach",
    0,
    "c56d61dddb9039d4",
    [_Slot(0, _STRING), _Slot(1, _STRING, True)],
    _STRING,
    "9183a46e616d65a57265616368a66d6574686f6483a467656e65b063353664363164646462393033396434a6706172616d739282a46e61"
    "6d65a773657276696365a47479706581a46b696e64a6737472696e6783a46e616d65a773706563696573a47479706581a46b696e64a673"
    "7472696e67a86f7074696f6e616cc3a6726573756c7481a46b696e64a6737472696e67a5747970657380",
)

_ATTEMPTS_MAX = 3
_PAUSE_SECONDS_FIRST, _PAUSE_SECONDS_MAX = 0.005, 0.25
#: How long a call without a deadline looks for a service that is starting, and for one that has vanished.
_ABSENT_SECONDS_MAX, _VANISHED_SECONDS_MAX = 15, 2


class _Patience:
    """Decides whether a call is made again, and when."""

    def __init__(self, deadline: float, is_idempotent: bool) -> None:
        self.deadline, self.is_idempotent = deadline, is_idempotent
        self.since, self.pause, self.attempts = time.monotonic(), _PAUSE_SECONDS_FIRST, 1

    def next_pause(self, error: CellError, has_vanished: bool) -> float:
        """Raises if there is no further attempt."""
        now = time.monotonic()
        if has_vanished:
            is_over = now - self.since >= _VANISHED_SECONDS_MAX
        elif error.code == "UNAVAILABLE" and _is_unstarted(error):
            is_over = self.deadline == math.inf and now - self.since >= _ABSENT_SECONDS_MAX
        else:
            is_refused = error.code == "RESOURCE_EXHAUSTED" and _is_unstarted(error)
            is_safe = is_refused or (error.code == "UNAVAILABLE" and self.is_idempotent)
            is_over = not (is_safe and error.retryable) or self.attempts == _ATTEMPTS_MAX
            self.attempts += 1
        if is_over:
            raise error
        if now >= self.deadline:
            data = {"started": False} if self.attempts == 1 else None
            raise CellError("DEADLINE_EXCEEDED", f"no answer in time: {error.message}", data=data) from error
        pause, self.pause = self.pause, min(2 * self.pause, _PAUSE_SECONDS_MAX)
        return min(pause * random.random(), self.deadline - now)


class _Channel:
    """The connection of a client, made again whenever it is needed. `types` ends each negotiation, in hex."""

    def __init__(self, run: str, service: str, species: str, types: str) -> None:
        self.run, self.service, self.species, self.types = run, service, species, types
        #: The fingerprint of the names of the parameters, which may have changed places within a species.
        self.positions = ""
        self.lock = threading.Lock()
        #: The newest is last. The others finish their calls.
        self.connections: list[_Connection] = []
        self.is_closed = self.was_reached = False
        #: The callers that look for the service at one time share a connection to the agent.
        self.agent: _Channel | None = None
        self.agent_users = 0

    def wrap(self, peer: socket.socket) -> _Connection:
        raise NotImplementedError

    async def sleep(self, seconds: float) -> None:
        raise NotImplementedError

    def close(self) -> None:
        with self.lock:
            self.is_closed = True
            connections, agent = self.connections, self.agent
        for connection in connections:
            connection.close()
        if agent is not None:
            agent.close()

    def __del__(self) -> None:
        for connection in self.connections:
            connection.finalize(connection.close)

    async def open(
        self, method: _Method[Any] | None, args: bytearray, items: Any, deadline: float
    ) -> tuple[_Connection, _Call]:
        """Makes a call until its result, its first item or its end has come. Without a method it only connects."""
        patience = None
        while True:
            connection = call = None
            try:
                connection = await self.connect(deadline)
                if method is None:
                    return connection, connection.questions[""]
                call = await self.begin(connection, method, args, deadline)
                await self.first_answer(connection, call, method, items)
                return connection, call
            except CellError as error:
                if call is not None and call.has_items:
                    raise
                patience = patience or _Patience(deadline, method is not None and method.is_idempotent)
                has_vanished = connection is None and error.code == "NOT_FOUND" and self.was_reached
                pause = patience.next_pause(error, has_vanished)
            await self.sleep(pause)

    async def begin(self, connection: _Connection, method: _Method[Any], args: bytearray, deadline: float) -> _Call:
        index = method.index if connection.species == self.species else connection.indexes.get(method.name)
        if index is None:
            question = connection.ask(method.name, _NEGOTIATE, lambda: bytes.fromhex(method.negotiation + self.types))
            index = (await self.answer_to(connection, question, deadline)).get("method")
            if type(index) is not int or not 0 <= index < _NEGOTIATE:
                raise _unstarted("INTERNAL", f"{self.service} named no index for {method.name}")
            connection.indexes[method.name] = index
        if deadline <= time.monotonic():
            raise _unstarted("DEADLINE_EXCEEDED", f"calling {self.service}.{method.name}: no time was left")
        return connection.begin(_Call(index, method.gene, args, deadline, method.is_stream))

    async def first_answer(self, connection: _Connection, call: _Call, method: _Method[Any], items: Any) -> None:
        try:
            if method.is_stream or items is not None:
                connection.attend(call, items, lambda item: method.encode_item(item, self.service))
            if not await connection.wait(call, call.has_news, call.deadline):
                connection.cancel(call, self.late(method))
        except BaseException:
            connection.cancel(call)
            raise
        if call.error is not None and not call.payloads:
            raise call.error

    def late(self, method: _Method[Any]) -> CellError:
        return CellError("DEADLINE_EXCEEDED", f"calling {self.service}.{method.name}: no answer in time")

    async def answer_to(self, connection: _Connection, question: _Call, deadline: float) -> dict[Any, Any]:
        """The answer to hello or negotiate. Whatever goes wrong, the caller's own call has not started."""
        if not await connection.wait(question, question.has_news, deadline):
            raise _unstarted("DEADLINE_EXCEEDED", f"connecting to {self.service}: no answer in time")
        if isinstance(error := question.error, CellError):
            data = error.data if isinstance(error.data, dict) else {}
            raise CellError(error.code, error.message, error.retryable, {**data, "started": False})
        return _fields_of(question.payloads[0])

    async def connect(self, deadline: float) -> _Connection:
        """A connection whose server has answered hello."""
        connection = self.current() or self.adopt(await self.find(deadline))
        if connection.species is None:
            hello = await self.answer_to(connection, connection.ask("", _HELLO, lambda: b"\x90"), deadline)
            if hello.get("protocol") != 1:
                message = f"{self.service} speaks protocol {hello.get('protocol')}, and this client protocol 1"
                raise _unstarted("FAILED_PRECONDITION", f"{message}. Generate the client again")
            connection.calls_max = _limit(hello.get("connectionCallsMax"), connection.calls_max)
            connection.message_bytes_max = _limit(hello.get("messageBytesMax"), connection.message_bytes_max)
            has_same_positions = hello.get("positions", self.positions) == self.positions
            connection.species = str(hello.get("species")) if has_same_positions else "other positions"
            self.was_reached = True
        return connection

    def current(self) -> _Connection | None:
        if self.is_closed:
            raise _unstarted("CANCELLED", f"the client of {self.service} was closed")
        connections = self.connections
        return connections[-1] if connections and connections[-1].is_usable() else None

    def adopt(self, peer: socket.socket) -> _Connection:
        """Another caller may have connected meanwhile."""
        with self.lock:
            if not self.is_closed and self.current() is None:
                for older in self.connections:
                    if older.is_orphaned():
                        older.socket.close()
                self.connections = [*(older for older in self.connections if older.calls), self.wrap(peer)]
            else:
                peer.close()
            return self.current() or self.connections[-1]

    async def find(self, deadline: float) -> socket.socket:
        peer = _dial_local(self.run, self.service, self.species)
        if peer is not None:
            return peer
        path = None if self.service == _AGENT else await self.reach(deadline)
        if path is None and not _is_starting(self.run, self.service):
            message = f"no service named {self.service} is running here: start it with cell run FILE"
            raise _unstarted("NOT_FOUND", message)
        peer = None if path is None else _dial(self.run, os.path.basename(path))
        if peer is None:
            raise _unstarted("UNAVAILABLE", f"{self.service} does not take connections yet")
        return peer

    async def reach(self, deadline: float) -> str | None:
        """Asks the node agent for a socket of a service that sleeps or runs elsewhere. None without an agent."""
        with self.lock:
            agent = self.agent = self.agent or type(self)(self.run, _AGENT, "", "")
            self.agent_users += 1
        connection = call = None
        try:
            connection = await agent.connect(deadline)
            call = await agent.begin(connection, _REACH, _REACH.encode_args((self.service, self.species)), deadline)
            await agent.first_answer(connection, call, _REACH, None)
            return _REACH.decode(call.payloads[0])
        except CellError as error:
            if error.code == "NOT_FOUND" and connection is None:
                return None
            if error.code == "NOT_FOUND" and call is None:
                message = "the node agent is older than this client. Update it with cell restart nucleus"
                raise _unstarted("FAILED_PRECONDITION", f"reaching {self.service}: {message}") from None
            raise _unstarted(error.code, error.message, error.retryable) from None
        finally:
            with self.lock:
                self.agent_users -= 1
                if self.agent_users == 0:
                    self.agent = None
                    agent.close()


def _limit(told: Any, default: int) -> int:
    return int(told) if type(told) in (int, float) and 1 <= told < math.inf else default
