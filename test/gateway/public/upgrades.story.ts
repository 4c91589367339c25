/** Other upgrades than WebSocket, and the body of a GET: at each listener of a gateway, and through `uses`. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { MIB } from "../../../lib/base/mod.ts";
import { skipsWithout } from "../../../lib/base/testing/mod.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { RawHttp } from "../raw_http.ts";
import { HOST, PublicGateway } from "./public_gateway.ts";

const PLAIN_HOST = "shop.internal";
/** Only a service's own processes may use the port of `uses`, so this program passes a port on to it. */
const CALLER = `import { connect, createServer } from "node:net";
import { createServer as createSite } from "node:http";
const relay = createServer({ allowHalfOpen: true }, (outer) => {
  const inner = connect({ port: process.env.SHOP_PORT, host: process.env.SHOP_HOST, allowHalfOpen: true });
  outer.on("error", () => inner.destroy()).pipe(inner).on("error", () => outer.resetAndDestroy()).pipe(outer);
}).listen(0, "127.0.0.1", () =>
  createSite((_, response) => response.end(String(relay.address().port))).listen(process.env.PORT, "127.0.0.1"));`;

let cluster: TestCluster;
let node: ClusterNode;
let gateway: PublicGateway;
const ports = { own: 0, public: 0, uses: 0 };
const WAYS = ["own", "public", "uses"] as const;

async function deploy(on: ClusterNode, name: string, keys: string, ...options: string[]): Promise<void> {
  on.write(`${name}/app.mjs`, readFileSync(join(import.meta.dir, "upgrade_program.mjs"), "utf8"));
  on.write(`${name}/cell.toml`, `[cell]\ncommand = ["node", "app.mjs"]\ndrain_timeout = "1s"\n[cell.http]\n${keys}`);
  await on.ok(["deploy", name, ...options]);
}

function deployShop(...options: string[]): Promise<void> {
  return deploy(node, "shop", `hosts = ["${HOST}", "${PLAIN_HOST}"]\nheaders = { X-Site = "shop" }`, ...options);
}

function upgrade(line: string, more = "", host = PLAIN_HOST): string {
  return `${line} HTTP/1.1\r\nHost: ${host}\r\nConnection: Upgrade\r\nUpgrade: echo\r\n${more}\r\n`;
}

async function openTunnel(port: number, request = upgrade("GET /")): Promise<RawHttp> {
  const client = new RawHttp(port, request);
  await client.has("ready.");
  return client;
}

async function untilLogged(text: string): Promise<void> {
  const { running } = gateway.own;
  await until(() => (running.stdout + running.stderr).includes(text), `"${text}" in the gateway's log`);
}

describe.skipIf(process.platform !== "linux" && skipsWithout("Linux"))("upgrades", () => {
  beforeAll(async () => {
    cluster = await TestCluster.start({
      vps: {},
    });
    node = cluster.node("vps");
    await deployShop();
    gateway = await PublicGateway.start(node);
    node.write("caller/app.mjs", CALLER);
    node.write("caller/cell.toml", `[cell]\ncommand = ["node", "app.mjs"]\nuses = ["shop"]\n[cell.http]`);
    await node.ok(["deploy", "caller"]);
    ports.own = gateway.own.portOf("http");
    ports.public = gateway.httpPort;
    ports.uses = Number(await (await gateway.own.fetch("/", { headers: { host: "caller.localhost" } })).text());
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  test.each([...WAYS])("%s: bytes pass both ways after a GET or a POST, and so does the client's end", async (way) => {
    const bytes = "GET / HTTP/1.1\r\n\0".repeat(MIB / 4);
    for (
      const [request, greeting] of [
        [upgrade("GET /"), "GET ready."],
        [upgrade("POST /"), "POST ready."],
        [`${upgrade("POST /", "Content-Length: 2\r\n")}{}`, "POST ready.{}"],
      ]
    ) {
      using client = await openTunnel(ports[way], request);
      expect(client.received).toMatch(/^HTTP\/1.1 101 .*\r\nupgrade: echo\r\n/s);
      expect(client.received.includes("x-site: shop")).toBe(way !== "uses");
      await once(client.socket.end(bytes), "close");
      expect(client.received.endsWith(`\r\n\r\n${greeting}${bytes}bye.`)).toBe(true);
    }
  });

  test.each([...WAYS])("%s: a refusal passes, and the connection takes further requests", async (way) => {
    using client = new RawHttp(ports[way], upgrade("GET /refuse"));
    await client.has("refused");
    expect(client.received).toStartWith("HTTP/1.1 403");
    client.socket.write(upgrade("GET /").replace("echo", "h2c"));
    await client.has("plain GET .");
    client.socket.write(upgrade("GET /"));
    await client.has("GET ready.");
  });

  test.each([...WAYS])("%s: the program's end reaches a client that is still sending", async (way) => {
    const socket = connect({ host: "127.0.0.1", port: ports[way], allowHalfOpen: true });
    socket.write(upgrade("GET /short"));
    await once(socket.resume(), "end");
    expect(await once(socket.end(Buffer.alloc(32 * MIB)), "close")).toEqual([false]);
  });

  test("between services, the body of a GET and bytes before the 101 pass", async () => {
    const get = `GET / HTTP/1.1\r\nHost: shop\r\n`;
    using client = new RawHttp(
      ports.uses,
      `${get}Content-Length: 2\r\n\r\n{}${get}Transfer-Encoding: chunked\r\n\r\n2\r\n[]\r\n0\r\n\r\n${get}\r\n`,
    );
    await client.has("plain GET .");
    expect(client.received).toMatch(/plain GET \{\}\..*plain GET \[\]\./s);
    client.socket.write(`${get}Content-Length: ${MIB}\r\n\r\n${"x".repeat(MIB)}`);
    await client.has(`plain GET ${MIB}.`);
    client.socket.write(`${upgrade("GET /")}early`);
    await client.has("GET ready.early");
  });

  test("a request with a part that the runtime hides from the gateway is refused, and the log names it", async () => {
    using get = new RawHttp(ports.own, `GET /find HTTP/1.1\r\nHost: ${PLAIN_HOST}\r\nContent-Length: 2\r\n\r\n{}`);
    await get.has("400 Bad Request: a GET cannot have a body");
    await untilLogged("GET /find for shop: a GET cannot have a body");
    using early = new RawHttp(ports.own, `${upgrade("GET /early")}early`);
    await early.has("HTTP/1.1 400");
    await untilLogged("GET /early for shop: Upgrade cannot pass: the client sent further bytes");
    const secure = connectTls({ host: "127.0.0.1", port: gateway.httpsPort, ca: gateway.ca, servername: HOST });
    secure.write(upgrade("POST /secure", "", HOST));
    expect(String(await once(secure, "data"))).toStartWith("HTTP/1.1 400");
    secure.destroy();
    await untilLogged("POST /secure for shop: Upgrade cannot pass: with TLS");
  });

  test("a password and allow_from guard an upgrade", async () => {
    await deploy(node, "locked", 'hosts = ["locked.internal"]\npassword = "WORD"');
    await node.ok(["secret", "set", "locked", "WORD"], { stdin: "sesame" });
    const authorization = `Basic ${btoa("a:sesame")}`;
    await until(async () => (await gateway.plain("locked.internal", "/", { authorization })).ok, "the password");
    await deploy(node, "private", 'hosts = ["private.internal"]\nallow_from = ["192.168.0.0/16"]');
    const withPassword = (word: string): string =>
      upgrade("POST /", `Authorization: Basic ${btoa(`a:${word}`)}\r\n`, "locked.internal");
    for (const port of [ports.own, ports.public]) {
      for (
        const [request, status] of [
          [withPassword("sesame"), 101],
          [withPassword("wrong"), 401],
          [upgrade("POST /", "", "locked.internal"), 401],
          [upgrade("POST /", "", "private.internal"), 404],
        ] as const
      ) {
        using client = new RawHttp(port, request);
        await client.has(`HTTP/1.1 ${status}`);
      }
    }
  });

  test("a deploy ends the tunnels, and so does the gateway's stop", async () => {
    const clients = await Promise.all(WAYS.map((way) => openTunnel(ports[way])));
    await deployShop("--env", "RELEASE=2");
    await until(() => clients.every(({ isClosed }) => isClosed), "the end of the tunnels");
    using client = await openTunnel(ports.public);
    gateway.own.running.signal("SIGTERM");
    await until(() => client.isClosed, "the end of the tunnel");
  });
});
