import { afterAll, beforeAll, expect, test as anyTest } from "bun:test";
import { once } from "node:events";
import { constants } from "node:http2";
import { createGunzip, gunzipSync } from "node:zlib";
import { KIB, MIB, SECOND } from "../../../lib/base/mod.ts";
import { IDLE_SECONDS } from "../../../lib/gateway/proxy/mod.ts";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { TestCluster, until } from "../../harness/mod.ts";
import { answerOf, deployShop, HOST, PublicGateway } from "./public_gateway.ts";

const POST = { ":method": "POST" };
const GZIP = { "accept-encoding": "gzip, br" };

const isSkipped = lacksTools("openssl", "curl");
const test = anyTest.skipIf(isSkipped);
const cluster = TestCluster.ofHomes({ vps: {} });
let gateway: PublicGateway;

beforeAll(async () => {
  if (isSkipped) return;
  await cluster.form();
  await deployShop(cluster.node("vps"));
  gateway = await PublicGateway.start(cluster.node("vps"));
});

afterAll(() => cluster[Symbol.asyncDispose]());

test("the program gets Host, one Cookie and the protocol", async () => {
  const { body, headers } = await gateway.get("/", { cookie: ["a=1", "b=2"], "x-forwarded-proto": "http" });
  expect(JSON.parse(String(body)).headers).toMatchObject({
    host: HOST,
    cookie: "a=1; b=2",
    "x-forwarded-proto": "https",
  });
  expect(headers["set-cookie"]).toEqual(["a=1", "b=2"]);
});

test.each([0, 1, 64 * KIB, 3 * MIB])("a body of %d bytes arrives, with and without a length", async (bytes) => {
  const sent = Buffer.alloc(bytes, "body ");
  for (const length of [{}, { "content-length": bytes }]) {
    expect((await gateway.get("/echo", { ...POST, ...length }, sent)).body.equals(sent)).toBe(true);
  }
});

test("a POST without a body reaches the program with the length 0", async () => {
  const url = `https://${HOST}:${gateway.httpsPort}/`;
  const seen = await Bun.$`curl -sk --noproxy '*' -X POST --resolve ${HOST}:${gateway.httpsPort}:127.0.0.1 ${url}`
    .json();
  expect(seen.headers["content-length"]).toBe("0");
});

test("a body without a length reaches the program before its end", async () => {
  using client = gateway.connect();
  const stream = client.open("/echo", POST);
  stream.write("first");
  expect(String(await once(stream, "data"))).toBe("first");
});

test("a client that is still uploading gets the program's refusal", async () => {
  const upload = cluster.node("vps").write("upload", "x".repeat(20 * MIB));
  const url = `https://${HOST}:${gateway.httpsPort}/refuse?text=refused`;
  const options = ["-sk", "--noproxy", "*", "--resolve", `${HOST}:${gateway.httpsPort}:127.0.0.1`];
  for (const rate of ["1G", "1M"]) {
    const curl = Bun.$`curl ${options} --limit-rate ${rate} -T ${upload} -w ' %{http_code}' ${url}`;
    expect(await curl.nothrow().text()).toBe("refused 413");
  }
});

test("the slower end sets the pace, and a reset cancels only its own request", async () => {
  using client = gateway.connect();
  const upload = client.open("/hold", POST);
  const download = client.open("/endless");
  let uploadedBytes = 0;
  let before = 0;
  let unchanged = 0;
  const send = (error?: unknown): void => {
    if (!error && (uploadedBytes += 64 * KIB) < 128 * MIB) upload.write(Buffer.alloc(64 * KIB), send);
  };
  send();
  await gateway.untilHeld(2);
  await until(async () => {
    const moved = uploadedBytes + (await gateway.state()).sentBytes;
    expect(moved).toBeLessThan(96 * MIB);
    unchanged = moved === before ? unchanged + 1 : 0;
    before = moved;
    return unchanged === 10;
  }, "both bodies to stand still");
  download.close(constants.NGHTTP2_CANCEL);
  await gateway.untilHeld(1);
  await gateway.get("/break");
});

test("a response that breaks off resets its stream", async () => {
  using client = gateway.connect();
  const stream = client.open("/begin?type=text/plain&text=first");
  await once(stream, "data");
  await Promise.all([once(stream, "error"), gateway.get("/break")]);
});

test.each([2 * KIB, 200 * KIB, 3 * MIB])("text of %d bytes is compressed, with its own ETag", async (bytes) => {
  const path = `/text?bytes=${bytes}`;
  const plain = await gateway.get(path);
  const packed = await gateway.get(path, GZIP);
  expect(gunzipSync(packed.body).equals(plain.body)).toBe(true);
  expect(packed.body.length).toBeLessThan(bytes / 10);
  expect(plain.headers).toMatchObject({ etag: '"v1"', vary: "Accept-Encoding" });
  const validators = { etag: '"v1-cell-gzip"', vary: "Accept-Encoding" };
  const head = await gateway.get(path, { ...GZIP, ":method": "HEAD" });
  for (const { headers } of [packed, head]) {
    expect(headers).toMatchObject({ ...validators, "content-encoding": "gzip" });
  }
  expect(head.headers["content-length"]).toBeUndefined();
  expect(await gateway.get(path, { ...GZIP, "if-none-match": validators.etag })).toMatchObject({
    status: 304,
    headers: validators,
  });
  expect((await gateway.own.fetch(path, { headers: { host: HOST, ...GZIP } })).headers.get("etag")).toBe('"v1"');
});

test("compression delays no part of a stream", async () => {
  using client = gateway.connect();
  const text = client.open("/begin?type=text/html&text=first", GZIP).pipe(createGunzip())[Symbol.asyncIterator]();
  expect(String((await text.next()).value)).toBe("first");
  await gateway.get("/release");
  expect((await Array.fromAsync(text)).join("")).toBe("last");
});

test("a long poll and a silent event stream outlast the timeout, which ends a stalled upload", async () => {
  using polling = gateway.connect();
  using listening = gateway.connect();
  using stalling = gateway.connect();
  const answers = [polling.open("/hold"), listening.open("/begin?type=text/event-stream", GZIP)].map(answerOf);
  await gateway.untilHeld(2);
  // The runtime has one timer for a connection, and these requests set it.
  for (const client of [polling, listening]) await answerOf(client.open("/"));
  const stalled = stalling.open("/echo", { ...POST, "content-length": 2 }).resume();
  stalled.write("a");
  await until(() => stalled.closed || stalled.destroyed, "the timeout", 2 * IDLE_SECONDS * SECOND);
  await gateway.get("/release");
  expect((await Promise.all(answers)).map(({ body }) => String(body))).toEqual(["last", "\nlast"]);
}, 3 * IDLE_SECONDS * SECOND);
