import { afterAll, beforeAll, expect, test } from "bun:test";
import { RawHttp } from "../gateway/raw_http.ts";
import { TestGateway } from "../gateway/test_gateway.ts";
import { TestCluster, until } from "../harness/mod.ts";

const SHOP = `import { context } from "cell";
let open = 0;
const once = new Response("once");
export function whoami(): { address: string | undefined; cookie: string | null | undefined } {
  const { request } = context();
  return { address: request?.address, cookie: request?.headers.get("cookie") };
}
export const streams = (): number => open;
export default {
  async fetch(request: Request, server: Bun.Server<unknown>) {
    const { pathname, search } = new URL(request.url);
    if (pathname === "/socket" || pathname === "/plain") {
      const headers = pathname === "/socket" ? { "sec-websocket-protocol": "b" } : undefined;
      return server.upgrade(request, { data: undefined, ...headers && { headers } }) ? undefined : new Response("no");
    }
    if (pathname === "/closed") return new Response("members only", { status: 401 });
    if (pathname === "/once") return once;
    if (pathname === "/echo") return new Response(request.body);
    if (pathname === "/events") {
      open++;
      return new Response(new ReadableStream({ cancel: () => void open-- }), { headers: { "content-type": "text/event-stream" } });
    }
    if (pathname === "/broken") {
      const pull = async (stream: ReadableStreamDefaultController) => (await Bun.sleep(1), stream.error(new Error("secret")));
      return new Response(new ReadableStream({ start: (stream) => stream.enqueue(Buffer.from("half")), pull }));
    }
    return Response.json({ at: pathname + search, authorization: request.headers.get("authorization"), release: process.env.N });
  },
  websocket: {
    message: (socket: Bun.ServerWebSocket, message: string | Buffer) =>
      void (message === "bye" ? socket.close(4001, "as you wish") : socket.send(message)),
  },
};`;
const SHOP_CONFIG = '[cell]\ndrain_timeout = "2s"\n[cell.http]\nhosts = ["shop.example.com"]\nmethods = "/rpc"';

const machines = TestCluster.ofHomes({ node: {}, guarded: {} });
const node = machines.node("node");
const guarded = machines.node("guarded");
let gateway: TestGateway;
let guardedGateway: TestGateway;

const at = (
  host: string,
  path: string,
  init: RequestInit & { headers?: Record<string, string> } = {},
): Promise<Response> => gateway.fetch(path, { ...init, headers: { host, ...init.headers } });
const shop = at.bind(null, "shop.example.com");

function openSocket(
  path: string,
  protocols: string[] = [],
): { socket: WebSocket; messages: unknown[]; closed: Promise<CloseEvent> } {
  const url = gateway.url.replace("http", "ws") + path;
  const socket = new WebSocket(url, { protocols, headers: { host: "shop.example.com" } });
  const messages: unknown[] = [];
  socket.onmessage = ({ data }) => messages.push(data);
  return { socket, messages, closed: new Promise((resolve) => socket.onclose = resolve) };
}

beforeAll(async () => {
  const start = async (machine: typeof node, args: string[]): Promise<TestGateway> => {
    await machine.up();
    machine.write("shop/index.ts", SHOP);
    machine.write("shop/cell.toml", SHOP_CONFIG);
    const started = await TestGateway.start(machine, args);
    await machine.ok(["deploy", "shop"]);
    // The gateway polls for sites, and a request waits only briefly for a busy agent's list.
    await until(
      async () => (await started.fetch("/", { headers: { host: "shop.example.com" } })).ok,
      "the gateway to know the site",
    );
    return started;
  };
  [gateway, guardedGateway] = await Promise.all([
    start(node, []),
    start(guarded, ["--tokens", "--trusted-proxies", "127.0.0.0/8"]),
  ]);
});

afterAll(() => machines[Symbol.asyncDispose]());

test("a host reaches its service and nothing else, and so do the gateway's names for the service", async () => {
  for (const host of ["shop.example.com", "shop.localhost:8080", "shop", "shop.service.cell"]) {
    for (const path of ["/", "/metrics", "/healthz", "/_cell/logs", "/shop/whoami", "/nucleus/status"]) {
      const response = await at(host, path, { headers: { authorization: "Bearer own" } });
      expect(await response.json()).toEqual({ at: path, authorization: "Bearer own" });
    }
  }
});

test("a page on the internet reaches only the hosts that are published", async () => {
  const statusAt = async (host: string, origin: string) =>
    (await at(host, "/", { method: "POST", headers: { origin } })).status;
  expect(await statusAt("shop.localhost", "https://localhost.evil.example")).toBe(403);
  expect(await statusAt("shop.localhost", "http://web.localhost:5173")).toBe(200);
  expect(await statusAt("shop.example.com", "https://evil.example")).toBe(200);
  const ownForm = { "origin": "null", "sec-fetch-site": "same-origin" };
  expect((await at("shop.localhost", "/", { method: "POST", headers: ownForm })).status).toBe(200);
  const foreignScript = { "user-agent": "Mozilla/5.0 Gecko", "referer": "https://evil.example/" };
  expect((await at("shop.service.cell", "/", { headers: foreignScript })).status).toBe(403);
});

test("a Response that was sent before is an error of the service", async () => {
  expect([(await shop("/once")).status, (await shop("/once")).status]).toEqual([200, 500]);
});

test("a host is found at once after its deploy, and has only its paths", async () => {
  node.write("api/index.ts", "export default { fetch: () => new Response('api') };");
  node.write("api/cell.toml", '[cell.http]\nhosts = ["api.example.com"]\npath = "/v1"\nmethods = "/v1/rpc"');
  await node.ok(["deploy", "api"]);
  expect(await (await at("api.example.com", "/v1/x")).text()).toBe("api");
  expect(await (await at("api.example.com", "/metrics")).text()).toBe("404 Not Found\n");
});

test("a stopped service gives 503 with Retry-After, and only the gateway's log has the reason", async () => {
  await node.ok(["stop", "api"]);
  const response = await at("api.example.com", "/v1?secret=1");
  expect([response.status, response.headers.get("retry-after")]).toEqual([503, "5"]);
  expect(await response.text()).toBe("503 Service Unavailable\n");
  const call = await at("api.example.com", "/v1/rpc/any", { method: "POST" });
  expect([call.status, call.headers.get("retry-after")]).toEqual([503, "5"]);
  await until(() => gateway.running.stderr.includes("GET /v1 for api: api is stopped"), () => gateway.running.stderr);
});

test("a method reads the request, refuses the pages of other sites, and the proxy methods are hidden", async () => {
  const call = (method: string, headers: Record<string, string>) => shop(`/rpc/${method}`, { method: "POST", headers });
  const own = await call("whoami", {
    "cookie": "a=1",
    "origin": "https://shop.example.com",
    "x-forwarded-for": "6.6.6.6",
  });
  expect(await own.json()).toEqual({ address: "127.0.0.1", cookie: "a=1" });
  expect(await node.call<object>("shop", "whoami")).toEqual({});
  expect((await call("whoami", { origin: "https://evil.example" })).status).toBe(403);
  expect((await call("whoami", { cookie: "a".repeat(9000) })).status).toBe(431);
  for (const response of [await call("$cell_get", {}), await gateway.post("/shop/$cell_get")]) {
    expect(await response.json()).toMatchObject({
      code: "NOT_FOUND",
      message: expect.stringContaining("It has streams, whoami."),
    });
  }
  const lists = [await (await gateway.fetch("/openapi.json")).text(), (await node.ok(["describe", "shop"])).stdout];
  for (const list of lists) expect([list.includes("whoami"), list.includes("cell_get")]).toEqual([true, false]);
});

test("with tokens, only a published host needs none, and the service never sees one", async () => {
  const token = await guardedGateway.token("--service", "shop");
  const ask = (host: string, path: string, headers = {}) =>
    guardedGateway.fetch(path, { headers: { host, ...headers } });
  expect((await ask("shop.example.com", "/")).status).toBe(200);
  expect((await ask("shop.localhost", "/")).status).toBe(401);
  expect((await ask("shop", "/rpc/whoami")).status).toBe(401);
  const response = await ask("shop.localhost", `/?a=1&access_token=${token}`, { authorization: `Bearer ${token}` });
  expect(await response.json()).toEqual({ at: "/?a=1", authorization: null });
});

test("behind a trusted proxy a method reads the client's address", async () => {
  const response = await guardedGateway.post("/rpc/whoami", "", {
    "host": "shop.example.com",
    "x-forwarded-for": "198.51.100.7",
  });
  expect(await response.json()).toMatchObject({ address: "198.51.100.7" });
});

test("a body streams in both directions at once", async () => {
  const head = "POST /echo HTTP/1.1\r\nHost: shop.example.com\r\nTransfer-Encoding: chunked\r\n\r\n";
  using client = new RawHttp(gateway.portOf("http"), `${head}4\r\nping\r\n`);
  await client.has("ping");
  client.socket.write("4\r\npong\r\n0\r\n\r\n");
  await client.has("pong\r\n0\r\n\r\n");
});

test("a silent event stream opens, and a client that leaves cancels it", async () => {
  using client = new RawHttp(gateway.portOf("http"), "GET /events HTTP/1.1\r\nHost: shop.example.com\r\n\r\n");
  await client.has("\r\n\r\n");
  expect(await node.call<number>("shop", "streams")).toBe(1);
  client.socket.destroy();
  await until(async () => await node.call<number>("shop", "streams") === 0, "the stream to be cancelled");
});

test("a response that breaks off is not taken for a whole one", async () => {
  using client = new RawHttp(gateway.portOf("http"), "GET /broken HTTP/1.1\r\nHost: shop.example.com\r\n\r\n");
  await until(() => client.isClosed, () => `the connection to end after ${client.received}`);
  expect(client.received).not.toMatch(/secret|\r\n0\r\n\r\n/);
});

test("a WebSocket has its subprotocol, text, bytes and close code, or the service's refusal", async () => {
  const { socket, messages, closed } = openSocket("/socket", ["a", "b"]);
  await until(() => socket.readyState === WebSocket.OPEN, "the socket to open");
  const long = Buffer.alloc(3_000_000, "long");
  for (const message of ["\ufeffä", "", long, "bye"]) socket.send(message);
  expect(await closed).toMatchObject({ code: 4001, reason: "as you wish" });
  expect([socket.protocol, ...messages]).toEqual(["b", "\ufeffä", "", long]);
  const handshake = "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n" +
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==";
  using refused = new RawHttp(
    gateway.portOf("http"),
    `GET /closed HTTP/1.1\r\nHost: shop.example.com\r\n${handshake}\r\n\r\n`,
  );
  await refused.has("members only");
  expect(refused.received).toStartWith("HTTP/1.1 401");
});

test("a swap loses no request, and closes WebSockets with 1012", async () => {
  const { socket, closed } = openSocket("/plain");
  await until(() => socket.readyState === WebSocket.OPEN, "the socket to open");
  let isSwapped = false;
  const statuses = new Set<number>();
  const load = [undefined, "small", "large".repeat(40_000)].flatMap((body) => [body, body]).map(async (body) => {
    while (!isSwapped) {
      const response = await shop("/echo", body === undefined ? {} : { method: "POST", body });
      statuses.add(await response.text() === (body ?? "") ? response.status : -response.status);
    }
  });
  await node.ok(["deploy", "shop", "--env", "N=2"]);
  expect((await closed).code).toBe(1012);
  isSwapped = true;
  await Promise.all(load);
  expect([...statuses]).toEqual([200]);
  expect(await (await shop("/")).json()).toMatchObject({ release: "2" });
});
