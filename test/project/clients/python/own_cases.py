"""The clients as a user writes to them. Each `type: ignore` is a mistake that mypy must find."""

import asyncio
import datetime
import inspect
import os
import pickle
import queue
import socket
import warnings
from collections.abc import AsyncIterator, Callable, Iterator
from typing import Any, assert_type
from unittest import mock

import keywords_client
import names_client
import suite_client
import types_client
import vectors_client
from suite_client import AsyncSuiteClient, SuiteClient
from types_client import AsyncTypesClient, Person, Shape, TypesClient

BORN = datetime.datetime(1815, 12, 10, 1, 2, 3, 4000, datetime.UTC)
ADA: Person = {"name": "Ada", "born": BORN, "addresses": [{"street": "St James's Square", "country": None}]}


def refused(code: str, words: str, call: Callable[[], object]) -> None:
    try:
        found = call()
    except (types_client.CellError, suite_client.CellError, keywords_client.CellError) as error:
        assert error.code == code and words in error.message, error
    else:
        raise AssertionError(f"expected {code} with {words}, found {found!r}")


def same(found: object, expected: object) -> None:
    """Also tells 1 from 1.0 and from True."""
    assert repr(found) == repr(expected), found


def check_values() -> None:
    with TypesClient() as client:
        same(assert_type(client.person(**ADA), Person), ADA)
        same(client.mirror(x=1, y=2.5), {"x": -1.0, "y": -2.5})
        same(client.changes(name="Ada", born=None), {"name": "Ada"})
        circle: Shape = {"kind": "circle", "radius": 2.0}
        shape = client.shape(circle)
        assert shape["kind"] == "circle" and assert_type(shape["radius"], float) == 2
        same(client.tuple((1, 2, None, True)), (1.0, 2.0, None, True))
        same(client.huge(2**64 - 1), 2**64 - 1)
        same(client.level(5), 5)
        same([client.setting(1), client.setting(True)], [1, True])
        same(client.map({1.5: BORN}), {1.5: BORN})
        same(client.anything({"a": (1, 2.5, b"x", {3: None})}), {"a": [1, 2.5, b"x", {3: None}]})
        same(client.sum("m", None, 1, 2), {"unit": "m", "total": 3.0})
        same(list(client.countdown(from_=2)), [2, 1])
        same(client.gather([circle]), [circle])


def check_dates() -> None:
    with TypesClient() as client:
        in_tokyo = BORN.astimezone(datetime.timezone(datetime.timedelta(hours=9)))
        same(client.moment(in_tokyo + datetime.timedelta(microseconds=999)), BORN)
        refused(
            "INVALID_ARGUMENT",
            "args[0]: expected a datetime with a time zone",
            lambda: client.moment(BORN.replace(tzinfo=None)),
        )
        # In UTC this is the year 10000.
        late = datetime.datetime(9999, 12, 31, 23, tzinfo=datetime.timezone(datetime.timedelta(hours=-9)))
        refused("INTERNAL", "result: expected a date in the years 1 to 9999", lambda: client.moment(late))


def check_values_that_do_not_fit() -> None:
    """Nobody has this service, so the errors come before anything is sent."""
    client = TypesClient(service="nobody")
    circular: list[Any] = []
    circular.append(circular)
    calls: dict[str, Callable[[], object]] = {
        "args[0]: expected string, found number 5": lambda: client.text(5),  # type: ignore[arg-type]
        "args[0]: expected text without lone surrogates": lambda: client.text("\ud800"),
        "args[0]: expected number, found boolean": lambda: client.amount(True),
        "args[0]: expected a number that a double holds": lambda: client.amount(2**53 + 1),
        "args[0]: expected u8": lambda: client.countdown(256),
        "args[0]: expected bigint": lambda: client.huge(10**5000),
        'args[0]: expected "north"': lambda: client.direction("up"),  # type: ignore[arg-type]
        "args[0]: expected string[]": lambda: client.list("abc"),  # type: ignore[arg-type]
        "args[0][1]: missing": lambda: client.tuple((1,)),  # type: ignore[arg-type]
        "args[0].kind: expected": lambda: client.shape({"kind": "egg"}),  # type: ignore[arg-type]
        "args[0].addresses[0].country: missing": lambda: client.person(name="", born=BORN, addresses=[{"street": ""}]),  # type: ignore[typeddict-item]
        'found string "citty"': lambda: client.page(items=[{"street": "", "country": "", "citty": ""}]),  # type: ignore[typeddict-item]
        "__proto__": lambda: client.dictionary({"__proto__": 1}),
        "args[0].a: expected a value that MessagePack": lambda: client.anything({"a": object()}),
        "128 levels": lambda: client.anything(circular),
        "args[3]: expected number": lambda: client.sum("m", 1, 2, "3"),  # type: ignore[arg-type]
    }
    for words, call in calls.items():
        refused("INVALID_ARGUMENT", words, call)
    refused("INVALID_ARGUMENT", "../x", lambda: TypesClient(service="../x"))


def check_names() -> None:
    methods = vars(names_client.NamesClient)
    assert {"class_", "close_", "with_timeout_", "user_id", "user_id_2", "to_string", "list"} <= methods.keys()
    assert {"class_", "self_", "userId", "user_id", "größe"} <= inspect.signature(methods["keywords"]).parameters.keys()
    assert names_client.Größe.__required_keys__ and names_client.CellError_ is not vars(names_client)["CellError"]


def check_keywords() -> None:
    client = keywords_client.KeywordsClient(service="nobody")
    refused("INVALID_ARGUMENT", "args[0].after: missing", lambda: client.page(to="z"))
    mail: dict[str, Any] = {"from": "a", "from_": "b", "content-type": "c"}
    with mock.patch.object(keywords_client._Client, "_result", side_effect=lambda _, args, __: args[0]):
        same(client.send(**mail), mail)
        same(asyncio.run(keywords_client.AsyncKeywordsClient().send(**mail)), mail)
        same([client.find(), client.page()], [keywords_client.MISSING] * 2)
        same(client.find(limit="1"), {"limit": "1"})
        same(client.page(after="y"), {"kind": "a", "after": "y", "to": None})
    assert inspect.iscoroutinefunction(keywords_client.AsyncKeywordsClient.send)


def check_absent_or_none() -> None:
    signatures = (
        inspect.signature(method) for method in vars(vectors_client.VectorsClient).values() if callable(method)
    )
    params = next(signature.parameters for signature in signatures if "f" in signature.parameters)
    assert params["a"].default is None and params["c"].default is vectors_client.MISSING


def check_ping_pong() -> None:
    answers: queue.Queue[str] = queue.Queue()
    answers.put("")
    with SuiteClient() as client, client.prefixed(">", iter(answers.get, ">>>")) as stream:
        for answer in stream:
            answers.put(answer)
        assert answer == ">>>"


def check_items_that_fail() -> None:
    def broken() -> Iterator[float]:
        yield 1
        raise KeyError("mine")

    with SuiteClient() as client:
        refused("INVALID_ARGUMENT", "item: expected number", lambda: client.total([1, "2"]))  # type: ignore[list-item]
        refused("INVALID_ARGUMENT", "expected an iterable", lambda: client.total(None))  # type: ignore[arg-type]
        try:
            client.total(broken())
        except KeyError:
            assert client.add(1, 2) == 3
        else:
            raise AssertionError("the iterator's error was lost")


def check_timeouts() -> None:
    with SuiteClient(timeout=0.01) as client:
        refused("DEADLINE_EXCEEDED", "", lambda: client.hang("own"))
        refused("DEADLINE_EXCEEDED", "", lambda: client.with_timeout(0).add(1, 2))
        assert client.with_timeout(None).add(1, 2) == client.with_timeout(1e12).add(1, 2) == 3


def check_errors_cross_processes() -> None:
    error = pickle.loads(pickle.dumps(suite_client.CellError("ABORTED", "no", True, [1])))
    assert (str(error), error.retryable, error.data) == ("ABORTED: no", True, [1])


def check_fork() -> None:
    with SuiteClient() as client, warnings.catch_warnings(action="ignore"):
        client.connect()
        child = os.fork()
        number = 1000 if child == 0 else 0
        are_own = all(client.add(number, index) == number + index for index in range(200))
        if child == 0:
            client.close()
            os._exit(0 if are_own else 1)
        assert are_own and os.waitpid(child, 0)[1] == 0 and client.add(1, 2) == 3


def in_child(work: Callable[[], object]) -> None:
    with warnings.catch_warnings(action="ignore"):
        child = os.fork()
    if child == 0:
        try:
            work()
            os._exit(0)
        finally:
            os._exit(1)
    assert os.waitpid(child, 0)[1] == 0


def check_streams_stay_with_the_parent() -> None:
    async def main() -> None:
        async with AsyncSuiteClient() as client, client.count(30_000) as items:
            await anext(items)
            in_child(lambda: refused("FAILED_PRECONDITION", "process", lambda: anext(items).send(None)))
            in_child(client._channel.close)
            assert len([item async for item in items]) == 29_999

    # The first credit does not cover so many items.
    with SuiteClient() as client, client.count(30_000) as items:
        next(items)
        in_child(lambda: refused("FAILED_PRECONDITION", "process", lambda: next(items)))
        in_child(items.close)
        assert len(list(items)) == 29_999
    asyncio.run(main())


def check_silent_servers_are_pinged_and_given_up() -> None:
    def greeted(client: Any, peer: socket.socket) -> Any:
        client._channel.adopt(peer).species = client._channel.species
        return client

    async def add(peer: socket.socket) -> None:
        await greeted(AsyncSuiteClient(), peer).add(1, 2)

    def give_up(call: Callable[[socket.socket], object]) -> None:
        peer, server = socket.socketpair()
        with server, mock.patch.object(suite_client, "_SILENCE_STEP_SECONDS", 0.001):
            peer.setblocking(False)
            refused("UNAVAILABLE", "has stopped answering", lambda: call(peer))
            assert server.recv(1000)[-20:][4] == suite_client._PING

    give_up(lambda peer: greeted(SuiteClient(), peer).add(1, 2))
    give_up(lambda peer: asyncio.run(add(peer)))


def check_asyncio() -> None:
    async def main() -> None:
        answers: asyncio.Queue[str] = asyncio.Queue()

        async def questions() -> AsyncIterator[str]:
            yield ""
            while (answer := await answers.get()) != ">>>":
                yield answer

        async with AsyncTypesClient() as types, AsyncSuiteClient() as client:
            same(await types.person(**ADA), ADA)
            # More calls than a connection may have in flight.
            assert await asyncio.gather(*(client.add(n, 1) for n in range(3000))) == list(range(1, 3001))
            async for answer in client.prefixed(">", questions()):
                answers.put_nowait(answer)
            assert answer == ">>>"

    asyncio.run(main())


def check_one_client_in_two_loops() -> None:
    client = AsyncSuiteClient()
    assert asyncio.run(client.add(1, 2)) == asyncio.run(client.add(2, 1)) == 3
    asyncio.run(client.close())


def check_dropped_clients_close_their_sockets() -> None:
    async def main() -> None:
        for _ in range(20):
            assert SuiteClient().add(1, 2) == await AsyncSuiteClient().add(1, 2)

    before = len(os.listdir("/dev/fd"))
    asyncio.run(main())
    assert len(os.listdir("/dev/fd")) <= before
