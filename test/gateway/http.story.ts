import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { MIB } from "../../lib/base/mod.ts";
import { ClusterNode, until } from "../harness/mod.ts";
import { RawHttp, TestSocket } from "./raw_http.ts";
import { SHOP } from "./shop_service.ts";
import { TestGateway } from "./test_gateway.ts";

const EVENTS = { accept: "text/event-stream" };
const END = "id: end\nevent: end\ndata: null\n\n";

const node = new ClusterNode("pi");
let gateway: TestGateway;

beforeAll(async () => {
  await node.serve("shop.ts", SHOP);
  gateway = await TestGateway.start(node);
});
afterAll(() => node[Symbol.asyncDispose]());

async function answer(asked: Promise<Response>): Promise<[status: number, body: unknown]> {
  const response = await asked;
  return [response.status, await response.json()];
}

async function untilRunning(id: string, isRunning: boolean): Promise<void> {
  const ask = async () => await (await gateway.post("/shop/isRunning", `"${id}"`)).json() === isRunning;
  await until(ask, `the call ${id} to ${isRunning ? "begin" : "end"}`);
}

/** A slow machine may add heartbeats anywhere. */
async function linesOf(asked: Promise<Response>): Promise<unknown[]> {
  return (await (await asked).text()).trim().split("\n").map((line) => JSON.parse(line));
}

async function eventsOf(asked: Promise<Response>): Promise<string> {
  return (await (await asked).text()).replaceAll(": waiting\n\n", "").replace("id: open\n\n", "");
}

function chunked(path: string): RawHttp {
  return new RawHttp(
    gateway.portOf("http"),
    `POST ${path} HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n`,
  );
}

describe("calls", () => {
  test("a body is the only argument, or the arguments by position or by name", async () => {
    expect(await (await gateway.post("/shop/greet", '{"name":"World"}')).text()).toBe('{"greeting":"Hello, World!"}\n');
    expect(await answer(gateway.post("/shop/add", "[1,2]"))).toEqual([200, 3]);
    expect(await answer(gateway.post("/shop/add", '{"b":2,"a":1}'))).toEqual([200, 3]);
    expect(await answer(gateway.post("/shop/repeat", '["a"]'))).toEqual([200, "aa"]);
    expect((await gateway.post("/shop/clear")).status).toBe(204);
  });

  test("values that JSON lacks go both ways without loss", async () => {
    const sent = '{"at":0,"big":12345678901234567890,"data":"AQI=","set":["a"],"map":[[1,"b"]]}';
    const value = {
      at: "1970-01-01T00:00:00.000Z",
      big: "12345678901234567890",
      data: "AQI=",
      set: ["a"],
      map: [[1, "b"]],
    };
    expect(await answer(gateway.post("/shop/kinds", sent))).toEqual([200, value]);
  });

  test("GET is for idempotent methods, and its query never names a file", async () => {
    expect(await answer(gateway.fetch("/shop/greet?name=J%C3%BCrgen+K"))).toEqual([200, {
      greeting: "Hello, Jürgen K!",
    }]);
    expect(await answer(gateway.fetch("/shop/longest?words=a&words=abc"))).toEqual([200, 3]);
    expect((await gateway.fetch("/shop/add?a=1&b=2", { method: "HEAD" })).status).toBe(200);
    expect((await gateway.fetch(`/shop/size?data=@${node.write("secret", "abc")}`)).status).toBe(400);
    for (
      const [method, path, allow] of [["GET", "clear", "POST"], ["PUT", "add", "GET, HEAD, POST"], [
        "HEAD",
        "clear",
        "POST",
      ]] as const
    ) {
      const { status, headers } = await gateway.fetch(`/shop/${path}`, { method });
      expect([status, headers.get("allow")]).toEqual([405, allow]);
    }
  });

  test("each code has its status, and the error's data arrives", async () => {
    const statuses = {
      400: "INVALID_ARGUMENT FAILED_PRECONDITION OUT_OF_RANGE",
      401: "UNAUTHENTICATED",
      403: "PERMISSION_DENIED",
      404: "NOT_FOUND",
      409: "ABORTED ALREADY_EXISTS",
      429: "RESOURCE_EXHAUSTED",
      499: "CANCELLED",
      500: "UNKNOWN INTERNAL DATA_LOSS",
      501: "UNIMPLEMENTED",
      503: "UNAVAILABLE",
      504: "DEADLINE_EXCEEDED",
    };
    for (const [status, codes] of Object.entries(statuses)) {
      for (const code of codes.split(" ")) {
        expect(await answer(gateway.post("/shop/fail", `"${code}"`))).toMatchObject([+status, {
          code,
          message: "as asked",
          data: {},
        }]);
      }
    }
    expect(await answer(gateway.post("/shop/fail", '"ABORTED"'))).toEqual([409, {
      code: "ABORTED",
      message: "as asked",
      data: { n: 1 },
    }]);
  });

  test("a call is made as the gateway, and continues the client's trace", async () => {
    const traceId = "4bf92f3577b34da6a3ce929d0e0e4736";
    const who = (traceparent: string) => answer(gateway.post("/shop/who", "", { traceparent }));
    expect(await who(`00-${traceId}-00f067aa0ba902b7-01`))
      .toEqual([200, {
        service: "gateway",
        trace: expect.stringMatching(new RegExp(`^00-${traceId}-(?!00f067aa0ba902b7).{16}-01$`)),
      }]);
    expect(await who(`00-${traceId}-nonsense`)).toMatchObject([200, { trace: expect.not.stringContaining(traceId) }]);
  });

  test("a client that leaves cancels its call, and so does its deadline", async () => {
    const leaving = new AbortController();
    gateway.fetch("/shop/hang", { method: "POST", body: '"left"', signal: leaving.signal }).catch(() => {});
    await untilRunning("left", true);
    leaving.abort();
    await untilRunning("left", false);
    expect((await gateway.post("/shop/hang", '"late"', { "cell-timeout": "20ms" })).status).toBe(504);
  });

  test("long answers are compressed for clients that take it, and bodies may be", async () => {
    for (const length of [100, 10_000]) {
      const body = Bun.gzipSync(JSON.stringify(["x".repeat(length), 20]));
      const response = await gateway.post("/shop/repeat", body, {
        "content-encoding": "gzip",
        "accept-encoding": "br, gzip",
      });
      expect([response.headers.get("content-encoding"), await response.json()]).toEqual([
        "gzip",
        "x".repeat(20 * length),
      ]);
    }
    const encodingFor = async (accepted: string) =>
      (await gateway.fetch("/openapi.json", { headers: { "accept-encoding": accepted } })).headers.get(
        "content-encoding",
      );
    expect([await encodingFor("gzip"), await encodingFor("gzip;q=0"), await encodingFor("identity")]).toEqual([
      "gzip",
      null,
      null,
    ]);
  });

  test("a body with a byte-order mark is read, and one in another encoding is refused", async () => {
    const text = '{"name":"Jürgen"}';
    const bodies = [
      Buffer.from(`\ufeff${text}`),
      Buffer.from(`\ufeff${text}`, "utf16le"),
    ];
    for (const body of bodies) {
      const asked = gateway.post("/shop/greet", body, { "content-type": "application/json; charset=ISO-8859-1" });
      expect(await answer(asked)).toEqual([200, { greeting: "Hello, Jürgen!" }]);
    }
    for (const body of [Buffer.from(text, "utf16le"), Buffer.from(text, "latin1")]) {
      const refused = await gateway.post("/shop/greet", body, { "content-type": "application/json" });
      expect([refused.status, await refused.text()]).toEqual([400, expect.stringContaining("not UTF-8")]);
    }
  });
});

describe("streams", () => {
  test("results come as JSON lines, or as events with an end", async () => {
    expect(await linesOf(gateway.post("/shop/ticks", "[2]"))).toEqual([{ n: 1 }, { n: 2 }]);
    expect(await eventsOf(gateway.post("/shop/ticks", "[2]", EVENTS))).toBe(`data: {"n":1}\n\ndata: {"n":2}\n\n${END}`);
    expect(await eventsOf(gateway.fetch("/shop/ticks?count=0", { headers: EVENTS }))).toBe(END);
  });

  test("a reconnect gets 204 after the end, and never repeats a call that is not idempotent", async () => {
    const again = (id: string) => gateway.fetch("/shop/ticks?count=1", { headers: { ...EVENTS, "last-event-id": id } });
    expect((await again("end")).status).toBe(204);
    expect(await eventsOf(again("open"))).toMatch(/^event: error\ndata: \{"code":"ABORTED".*\n\nid: end\n/);
  });

  test("a failure after the first item is the last line or an event; wrong arguments are a status", async () => {
    const error = { code: "ABORTED", message: "out of stock", data: null };
    expect(await linesOf(gateway.post("/shop/broken", "1"))).toEqual([{ n: 1 }, { error }]);
    expect(await eventsOf(gateway.post("/shop/broken", "1", EVENTS))).toEndWith(
      `event: error\ndata: ${JSON.stringify(error)}\n\n${END}`,
    );
    expect((await gateway.post("/shop/ticks", '"x"', EVENTS)).status).toBe(400);
  });

  test("items go in as JSON lines or as one array, and a wrong one is named by its line", async () => {
    expect(await answer(gateway.post("/shop/sum", "1\r\n\n2\n3"))).toEqual([200, 6]);
    expect(await answer(gateway.post("/shop/sum", "[\n 1,\n 2\n]", { "content-type": "application/json" }))).toEqual([
      200,
      3,
    ]);
    expect(await answer(gateway.post("/shop/sum"))).toEqual([200, 0]);
    const packed = gateway.post("/shop/sum", Bun.gzipSync("1\n2"), { "content-encoding": "gzip" });
    expect(await answer(packed)).toEqual([200, 3]);
    expect(await answer(gateway.post("/shop/sum", '1\n"x"'))).toMatchObject([400, {
      message: expect.stringMatching(/^line 2: item/),
    }]);
  });

  test("an item is answered while the request still goes on", async () => {
    using raw = chunked("/shop/scaled?factor=111");
    raw.socket.write("2\r\n2\n\r\n");
    await raw.has("222\n");
    raw.socket.write("2\r\n3\n\r\n0\r\n\r\n");
    await raw.has("333\n");
    await raw.has("0\r\n\r\n");
  });

  test("a WebSocket carries items both ways, and closes with the outcome", async () => {
    const exchange = (path: string, ...texts: string[]) =>
      new TestSocket(`${gateway.url}/shop/${path}`).exchange(...texts);
    expect(await exchange("scaled?factor=2", "1", "2", "")).toEqual({ messages: [2, 4], code: 1000 });
    expect(await exchange("sum", ...Array(20_000).fill("1"), "")).toEqual({ messages: [20_000], code: 1000 });
    expect(await exchange("broken?count=1")).toMatchObject({
      messages: [{ n: 1 }, { error: { code: "ABORTED" } }],
      code: 4409,
    });
    expect(await exchange("sum", "{")).toMatchObject({
      messages: [{ error: { code: "INVALID_ARGUMENT" } }],
      code: 4400,
    });
    expect(await exchange("scaled?factor=x")).toMatchObject({ code: 4400 });
  });

  test("a client that leaves cancels its stream, and half an upload never counts as whole", async () => {
    const before = await answer(gateway.post("/shop/sums"));
    const events = new RawHttp(
      gateway.portOf("http"),
      "GET /shop/endless?id=events HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n",
    );
    const upload = chunked("/shop/sum?id=upload");
    upload.socket.write("2\r\n1\n\r\n");
    const { socket } = new TestSocket(`${gateway.url}/shop/sum?id=socket`);
    const ids = ["events", "upload", "socket"];
    for (const id of ids) await untilRunning(id, true);
    events.socket.destroy();
    upload.socket.destroy();
    socket.close();
    for (const id of ids) await untilRunning(id, false);
    expect(await answer(gateway.post("/shop/sums"))).toEqual(before);
  });

  test("a client that does not read holds up the method instead of filling the gateway", async () => {
    using raw = new RawHttp(gateway.portOf("http"), "POST /shop/flood HTTP/1.1\r\nHost: localhost\r\n\r\n");
    raw.socket.pause();
    const counts: unknown[] = [];
    await until(async () => {
      counts.unshift(await (await gateway.post("/shop/floodedItems")).json());
      return counts[0] !== 0 && counts[0] === counts[10];
    }, "the stream to stand still");
    expect(counts[0]).toBeLessThan(1000);
  });
});

describe("bad input", () => {
  test("wrong JSON and wrong types get 400 with the path and an example that works", async () => {
    const example = { lines: [{ sku: expect.any(String) }], speed: expect.any(String) };
    const wrong = {
      '{"lines":[{"sku":7}],"speed":"fast"}': "lines[0].sku: expected",
      "{lines": "expected JSON",
      "": "lines",
    };
    for (const [body, part] of Object.entries(wrong)) {
      const [status, error] = await answer(gateway.post("/shop/order", body));
      const again = gateway.post("/shop/order", JSON.stringify((error as { data: { example: unknown } }).data.example));
      expect([status, error]).toMatchObject([400, {
        code: "INVALID_ARGUMENT",
        message: expect.stringContaining(part),
        data: { example },
      }]);
      expect((await again).status).toBe(200);
    }
    expect((await gateway.post("/shop/tree", "[".repeat(200_000) + "]".repeat(200_000))).status).toBe(400);
  });

  test("unknown services, methods and paths get 404 with what is near", async () => {
    const messages = {
      "/shpo/greet": "Did you mean shop",
      "/shop/gret": "Did you mean greet",
      "/shop/__proto__": "no method",
      "/shop/%ff": "no method",
      "/a/b/c": "/SERVICE/METHOD",
    };
    for (const [path, part] of Object.entries(messages)) {
      expect(await answer(gateway.post(path))).toMatchObject([404, {
        code: "NOT_FOUND",
        message: expect.stringContaining(part),
      }]);
    }
  });

  test("a body above 16 MiB gets 413: declared, in chunks, or compressed", async () => {
    const long = 16 * MIB + 1;
    using declared = new RawHttp(
      gateway.portOf("http"),
      `POST /shop/greet HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${long}\r\n\r\n`,
    );
    await declared.has('"code":"RESOURCE_EXHAUSTED"');
    expect(declared.received).toStartWith("HTTP/1.1 413");
    for (const path of ["/shop/greet", "/shop/sum"]) {
      using raw = chunked(path);
      raw.socket.write(`${long.toString(16)}\r\n${" ".repeat(long)}\r\n`);
      await raw.has("HTTP/1.1 413");
    }
    expect((await gateway.post("/shop/greet", Bun.gzipSync(Buffer.alloc(long)), { "content-encoding": "gzip" })).status)
      .toBe(413);
    expect((await gateway.post("/shop/greet", "{}", { "content-encoding": "gzip" })).status).toBe(400);
    expect((await gateway.post("/shop/greet", "{}", { "content-encoding": "br" })).status).toBe(415);
  });

  test("endless headers get 431, and calls go on beside requests that never finish", async () => {
    const port = gateway.portOf("http");
    using slow = new DisposableStack();
    for (let count = 0; count < 200; count++) slow.use(new RawHttp(port, "POST /shop/greet HTTP/1.1\r\nHost: loc"));
    using endless = new RawHttp(port, `GET / HTTP/1.1\r\nHost: localhost\r\nX: ${"x".repeat(20_000)}`);
    await endless.has("HTTP/1.1 431");
    expect(await answer(gateway.post("/shop/add", "[1,2]"))).toEqual([200, 3]);
  });
});

test("a gateway that stops tells its streams so, and has logged no failure", async () => {
  const response = gateway.post("/shop/endless", '"stop"');
  const socket = new TestSocket(`${gateway.url}/shop/endless?id=stop-socket`);
  await Promise.all([response, untilRunning("stop-socket", true)]);
  gateway.running.signal("SIGTERM");
  expect((await linesOf(response)).at(-1)).toMatchObject({ error: { code: "UNAVAILABLE" } });
  expect(await socket.closed).toBe(4503);
  expect(await gateway.running.exited()).toBe(0);
  expect(gateway.running.stderr).not.toMatch(/^(?!info: ).*(?:error|warn)/im);
});
