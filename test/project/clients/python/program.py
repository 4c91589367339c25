"""Answers the suite's commands (../README.md) with the blocking clients or with those for asyncio."""

import asyncio
import concurrent.futures
import inspect
import itertools
import json
import os
import queue
import signal
import sys
import threading
from collections.abc import Callable
from typing import Any

import names_client
import own_cases
import suite_client
import types_client
import vectors_client

MODULES: dict[str, Any] = {
    "types": types_client,
    "suite": suite_client,
    "vectors": vectors_client,
    "names": names_client,
}
ERRORS = tuple(module.CellError for module in MODULES.values())

Command = dict[str, Any]


class Program:
    """Has a method for each command."""

    prefix = ""
    module: Any = None
    client: Any = None
    items: Any = None
    is_loaded = False

    def settle(self, outcome: Any) -> Any:
        """The result of a client's method."""
        return outcome

    def open(self, command: Command) -> None:
        if self.client is not None:
            self.close(command)
        self.module = MODULES[command["client"]]
        client_class = getattr(self.module, f"{self.prefix}{command['client'].title()}Client")
        self.client = client_class(service=command.get("service"), home=command.get("home"))

    def connect(self, _: Command) -> None:
        self.settle(self.client.connect())

    def close(self, _: Command) -> None:
        self.settle(self.client.close())

    def call(self, command: Command) -> str:
        method, outcome = self.invoke(command)
        return self.hex(method.result, self.settle(outcome))

    def stream(self, command: Command) -> None:
        self.streamed, self.items = self.invoke(command)

    def take(self, command: Command) -> list[str]:
        return [self.hex(self.streamed.result, item) for item in self.read_items(command["count"])]

    def read_items(self, count: int) -> list[Any]:
        return list(itertools.islice(self.items, count))

    def leave(self, _: Command) -> None:
        self.items = None

    def own(self, command: Command) -> None:
        getattr(own_cases, f"check_{command['name']}")()

    def invoke(self, command: Command) -> tuple[Any, Any]:
        """Calls the public method of a name on the wire. A client has its methods in the order of the indexes."""
        methods = (value for value in vars(self.module).values() if isinstance(value, self.module._Method))
        method = next(method for method in methods if method.name == command["method"])
        name = [name for name in vars(type(self.client)) if not name.startswith("_")][method.index]
        function = getattr(self.client.with_timeout(command.get("timeoutMs", float("inf")) / 1000), name)
        params = list(inspect.signature(function).parameters.values())
        slots = method.args.fields
        args = [
            params[index].default
            if text == "-"
            else self.value(slots[index].type if index < len(slots) else method.args.rest, text)
            for index, text in enumerate(filter(None, command["args"].split(",")))
        ]
        if len(args) == 1 and all(param.kind == param.KEYWORD_ONLY for param in params):
            keywords = zip(params, slots[0].type.fields, strict=True)
            return method, function(
                **{param.name: args[0][field.name] for param, field in keywords if field.name in args[0]}
            )
        if method.items is not None:
            items = [self.value(method.items, text) for text in filter(None, command["items"].split(","))]
            place = next(index for index, param in enumerate(params) if "Iterable" in str(param.annotation))
            args[place : place + 1] = [iter(items * command.get("repeat", 1))]
        return method, function(*args)

    def value(self, type_: Any, text: str) -> Any:
        return type_.decode(bytes.fromhex(text))

    def hex(self, type_: Any, value: Any) -> str:
        out = bytearray()
        type_.write(value, out, 0, self.module._Message())
        return out.hex()

    def answer(self, command: Command) -> dict[str, Any]:
        try:
            result = getattr(self, command["do"])(command)
        except ERRORS as error:
            data = {} if error.data is None else {"data": self.hex(self.module._UNKNOWN, error.data)}
            return {"error": {"code": error.code, "message": error.message, "retryable": error.retryable, **data}}
        return {"ok": True if result is None else result}

    def serve(self) -> None:
        for line in sys.stdin:
            print(json.dumps(self.answer(json.loads(line))), flush=True)
        self.close({})


class BlockingProgram(Program):
    """The main thread is kept for `start`, so that `cancel` can be a Ctrl-C."""

    def __init__(self) -> None:
        self.for_main: queue.Queue[Callable[[], object] | None] = queue.Queue()
        self.is_armed = False
        self.pool = concurrent.futures.ThreadPoolExecutor(16)

    def start(self, command: Command) -> None:
        self.interrupted = threading.Event()
        self.for_main.put(lambda: self.client.hang(command["key"]))

    def cancel(self, _: Command) -> None:
        main = threading.main_thread().ident or 0
        while sys._current_frames()[main].f_code.co_name != "_poll":
            self.interrupted.wait(0.001)
        self.is_armed = True
        # Python misses a signal that comes just before a system call, until the next one comes.
        while not self.interrupted.wait(0.01):
            signal.pthread_kill(main, signal.SIGINT)

    def interrupt_once(self, *_: object) -> None:
        if self.is_armed:
            self.is_armed = False
            raise KeyboardInterrupt

    def load(self, command: Command) -> None:
        self.is_loaded = True
        self.workers = [self.pool.submit(self.work, number) for number in range(command["threads"])]

    def work(self, number: int) -> int:
        calls = 0
        while self.is_loaded:
            assert self.client.add(number, calls) == number + calls
            calls += 1
        return calls

    def unload(self, _: Command) -> int:
        self.is_loaded = False
        return sum(worker.result() for worker in self.workers)

    def run(self) -> None:
        signal.signal(signal.SIGINT, self.interrupt_once)
        served = self.pool.submit(self.serve)
        served.add_done_callback(lambda _: self.for_main.put(None))
        while work := self.for_main.get():
            try:
                work()
            except KeyboardInterrupt:
                self.interrupted.set()
        served.result()


class AsyncProgram(Program):
    """The event loop has a thread of its own, so that it goes on between commands."""

    prefix = "Async"

    def settle(self, outcome: Any) -> Any:
        return asyncio.run_coroutine_threadsafe(outcome, self.loop).result()

    def read_items(self, count: int) -> list[Any]:
        async def read() -> list[Any]:
            items = []
            async for item in self.items:
                items.append(item)
                if len(items) == count:
                    break
            return items

        return list(self.settle(read()))

    def start(self, command: Command) -> None:
        async def begin() -> None:
            self.task = asyncio.create_task(self.client.hang(command["key"]))

        self.settle(begin())

    def cancel(self, _: Command) -> None:
        self.loop.call_soon_threadsafe(self.task.cancel)
        self.settle(asyncio.wait([self.task]))

    def load(self, command: Command) -> None:
        self.is_loaded = True
        self.workers = [asyncio.run_coroutine_threadsafe(self.work(n), self.loop) for n in range(command["threads"])]

    async def work(self, number: int) -> int:
        calls = 0
        while self.is_loaded:
            assert await self.client.add(number, calls) == number + calls
            calls += 1
        return calls

    def unload(self, _: Command) -> int:
        self.is_loaded = False
        return sum(worker.result() for worker in self.workers)

    def run(self) -> None:
        async def main() -> None:
            self.loop = asyncio.get_running_loop()
            await asyncio.to_thread(self.serve)

        asyncio.run(main())


if __name__ == "__main__":
    is_async = sys.argv[1] == "asyncio"
    assert (suite_client._unpack_quickly is not None) == is_async, "only the program for asyncio has msgpack"
    try:
        (AsyncProgram() if is_async else BlockingProgram()).run()
    except BaseException:
        sys.excepthook(*sys.exc_info())
        # Threads may still wait for calls.
        os._exit(1)
