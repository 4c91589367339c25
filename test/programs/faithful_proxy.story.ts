import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { KIB } from "../../lib/base/mod.ts";
import { propertySeeds } from "../../lib/base/testing/mod.ts";
import { RawHttp } from "../gateway/raw_http.ts";
import { TestGateway } from "../gateway/test_gateway.ts";
import { TestCluster, until } from "../harness/mod.ts";
import { exchange, type RawRequest, type RawResponse } from "./raw_exchange.ts";

const HOST = "shop.example.com";
/** Longer responses lose their Content-Length. */
const COLLECTED_BYTES_MAX = 256 * KIB;
const FRAMING = ["connection", "keep-alive", "transfer-encoding", "content-length", "date"];

const machines = TestCluster.ofHomes({ node: {} });
const node = machines.node("node");
let proxyPort: number;
let directPort: number;

beforeAll(async () => {
  await node.up();
  node.write("mirror/app.mjs", readFileSync(join(import.meta.dir, "mirror_program.mjs"), "utf8"));
  node.write("mirror/cell.toml", `[cell]\ncommand = ["node", "app.mjs"]\n[cell.http]\nhosts = ["${HOST}"]`);
  const [gateway] = await Promise.all([TestGateway.start(node), node.ok(["deploy", "mirror"])]);
  proxyPort = gateway.portOf("http");
  directPort = await until(
    async () => Number((await gateway.fetch("/", { headers: { host: HOST } })).headers.get("x-port")),
    "the gateway to know the site",
  );
});

afterAll(() => machines[Symbol.asyncDispose]());

const sizeOf = (max: number): fc.Arbitrary<number> => fc.oneof(fc.nat(20), fc.nat(70 * KIB), fc.nat(max));
const headerValue = fc.stringMatching(/^(?:[!-~\xa1-\xff](?:[ -~\xa1-\xff]{0,30}[!-~\xa1-\xff])?)$/);
const headersNamed = (...names: string[]): fc.Arbitrary<[string, string][]> =>
  fc.array(fc.tuple(fc.constantFrom(...names), headerValue), { maxLength: 6 });
const onceEach = (headers: [string, string][]): [string, string][] => [...new Map(headers)];

const segment = fc.stringMatching(/^(?:[a-zA-Z0-9_~!$&()*+,;=:@-]|%2[Ff05]|%C3%A4|%zz|x\.){0,8}$/);
const query = fc.option(fc.stringMatching(/^\?(?:[a-z0-9&=+/?;:.{}|\\[\]-]|%20|%ff|%){0,20}$/), { nil: "" });

const plans = fc.record({
  status: fc.constantFrom(200, 200, 201, 204, 206, 301, 304, 401, 404, 418, 500, 503),
  headers: fc.tuple(
    headersNamed("Set-Cookie", "X-Repeated", "Vary", "Link"),
    headersNamed("Content-Type", "Content-Encoding", "Location", "ETag", "Content-Range", "Server").map(onceEach),
  ).map((lists) => lists.flat()),
  sizes: fc.array(sizeOf(400 * KIB), { maxLength: 3 }),
  hasLength: fc.boolean(),
}).map((plan) => plan.status === 204 ? { ...plan, hasLength: false } : plan);

const requests = fc.record({
  method: fc.constantFrom("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "PROPFIND"),
  path: fc.array(segment, { minLength: 1, maxLength: 4 }),
  query,
  repeated: headersNamed("Cookie", "X-Many", "Accept", "Accept-Encoding"),
  single: headersNamed(
    "Authorization",
    "Range",
    "If-None-Match",
    "Content-Type",
    "Content-Encoding",
    "Origin",
    "X_Under",
  ),
  bodyBytes: fc.option(sizeOf(700 * KIB), { nil: undefined }),
  isChunked: fc.boolean(),
  plan: plans,
}).map(({ method, path, query, repeated, single, bodyBytes, isChunked, plan }): RawRequest => {
  const ascii = JSON.stringify(plan).replace(/[^ -~]/g, (letter) => `\\u00${letter.charCodeAt(0).toString(16)}`);
  const hasBody = bodyBytes !== undefined && method !== "GET" && method !== "HEAD";
  return {
    method,
    target: `/${path.join("/")}${query}`,
    headers: [["Host", HOST], ...repeated, ...onceEach(single), ["X-Plan", ascii]],
    body: hasBody ? Buffer.alloc(bodyBytes, `${bodyBytes}\r\n\xff`, "latin1") : undefined,
    isChunked,
  };
});

/** A response without the differences that the manual lists: framing, joined repeated headers, and `X-Forwarded-*`. */
function comparable({ status, headers, body }: RawResponse): object {
  const seen = JSON.parse(Buffer.from(headers.get("x-seen")?.[0] ?? "e30=", "base64").toString());
  const isKept = ([name]: [string, unknown]): boolean =>
    ![...FRAMING, "x-seen"].includes(name) && !name.startsWith("x-forwarded-");
  const joined = [...headers].filter(isKept).map((
    [name, values],
  ) => [name, name === "set-cookie" ? values : values.join(", ")]);
  return {
    status,
    headers: Object.fromEntries(joined),
    body: Bun.hash(body),
    seen: { ...seen, headers: Object.fromEntries(Object.entries(seen.headers ?? {}).filter(isKept)) },
  };
}

test("requests get the same answers directly and through the gateway", async () => {
  const isFaithful = async (request: RawRequest): Promise<void> => {
    const [direct, proxied] = await Promise.all([exchange(directPort, request), exchange(proxyPort, request)]);
    expect(comparable(proxied)).toEqual(comparable(direct));
    const length = direct.headers.get("content-length");
    if (length !== undefined && direct.body.length <= COLLECTED_BYTES_MAX) {
      expect(proxied.headers.get("content-length")).toEqual(length);
    }
  };
  for (const seed of propertySeeds()) await fc.assert(fc.property(requests, isFaithful), { seed, numRuns: 600 });
});

test("the listed differences: the path is resolved, and X-Forwarded-For is the gateway's", async () => {
  const { headers } = await exchange(proxyPort, {
    method: "GET",
    target: "/a/../b/%2e%2e/c\\d?q='#top",
    headers: [["Host", HOST], ["X-Forwarded-For", "6.6.6.6"]],
    body: undefined,
    isChunked: false,
  });
  expect(JSON.parse(atob(headers.get("x-seen")![0]!))).toMatchObject({
    url: "/c/d?q=%27",
    headers: { "x-forwarded-for": "127.0.0.1", "x-forwarded-proto": "http", "x-forwarded-host": HOST },
  });
});

test.each([["GET", false], ["GET", true], ["HEAD", false]])("a %s with a body gets 400", async (method, isChunked) => {
  const request: RawRequest = { method, target: "/", headers: [["Host", HOST]], body: Buffer.from("{}"), isChunked };
  expect((await exchange(proxyPort, request)).status).toBe(400);
});

test("pings and pongs pass between a client and a site, and each ping gets one pong", async () => {
  node.write("beat/cell.toml", '[cell.http]\nhosts = ["beat.example.com"]');
  node.write(
    "beat/index.js",
    `export default {
      fetch: (request, server) => server.upgrade(request) ? undefined : new Response(),
      websocket: {
        open: (socket) => socket.ping("site"),
        message: (socket, text) => socket.send(text),
        ping: (socket, bytes) => socket.send("pinged by " + bytes),
        pong: (socket, bytes) => socket.send("answered " + bytes),
      },
    };`,
  );
  await node.ok(["deploy", "beat"]);
  const socket = new WebSocket(`ws://127.0.0.1:${proxyPort}/`, { headers: { host: "beat.example.com" } });
  const events: string[] = [];
  for (const type of ["message", "ping", "pong"]) {
    socket.addEventListener(type, (event) => events.push(`${type} ${(event as MessageEvent).data}`));
  }
  await until(() => events.length === 2, "the site's ping");
  socket.ping("client");
  socket.send("end");
  await until(() => events.includes("message end"), "the echo");
  socket.close();
  expect(events).toEqual([
    "ping site",
    "message answered site",
    "pong client",
    "message pinged by client",
    "message end",
  ]);
});

test.each([
  "Content-Length: 1\r\nContent-Length: 2\r\n\r\nab",
  "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
  "X-Note: one\ntwo\r\n\r\n",
  "X-Note: one\r\n two\r\n\r\n",
])("a request that ends with %j gets 400", async (rest) => {
  using client = new RawHttp(proxyPort, `POST / HTTP/1.1\r\nHost: ${HOST}\r\n${rest}`);
  await client.has("\r\n\r\n");
  expect(client.received).toStartWith("HTTP/1.1 400");
});
