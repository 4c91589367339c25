import { heapStats } from "bun:jsc";
import { afterEach, describe, expect, spyOn, test } from "bun:test";
import { once } from "node:events";
import { readdirSync, writeFileSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { connect as connectTls, type TLSSocket } from "node:tls";
import { until } from "../../../test/harness/until.ts";
import { OwnAuthority } from "../../../test/https/fixtures/own_authority.ts";
import { eachInHome, lacksTools } from "../../base/testing/mod.ts";
import { runDirectory } from "../../host/home/mod.ts";
import * as tcpListeners from "../../host/sys/tcp_listeners/mod.ts";
import { PublicPort, type ServedCertificate } from "./public_port.ts";

const HOST = "127.0.0.1";
const authority = await OwnAuthority.create();
const SHOP = await certificate("shop.example.com");
const WILDCARD = await certificate("*.example.com");
const CLIENT = { ca: authority.root, servername: SHOP.host };
const NEVER = new Promise<void>(() => {});

const ports: PublicPort[] = [];
const clients: { destroy(): void }[] = [];
afterEach(async () => {
  for (const client of clients.splice(0)) client.destroy();
  await Promise.all(ports.splice(0).map((port) => port.close(NEVER)));
});
eachInHome(() => {});

async function certificate(host: string): Promise<ServedCertificate> {
  const { cert, key } = await authority.issue(host);
  return { host, chain: cert, key };
}

/** A port that answers with `text`, and echoes on WebSockets. */
async function open(
  certificates?: ServedCertificate[],
  { port = 0, text = "hello", firstHeadersMs = 0 } = {},
): Promise<PublicPort> {
  const opened = await PublicPort.open({ host: HOST, port }, {
    fetch: (request, server) =>
      Promise.resolve(
        request.headers.has("upgrade") && server.upgrade(request, { data: undefined as never })
          ? undefined
          : new Response(text),
      ),
    error: () => Response.error(),
    websocket: { message: (socket, message) => void socket.send(message) },
    idleTimeout: 30,
    firstHeadersMs,
  }, certificates);
  ports.push(opened);
  return opened;
}

async function dial(port: number): Promise<Socket> {
  const socket = connect(port, HOST);
  clients.push(socket);
  await once(socket, "connect");
  return socket;
}

async function dialTls(port: number, servername = SHOP.host): Promise<TLSSocket> {
  const socket = connectTls({ host: HOST, port, servername, rejectUnauthorized: false });
  clients.push(socket);
  await once(socket, "secureConnect");
  return socket;
}

async function ask(socket: Socket): Promise<string> {
  socket.write("GET / HTTP/1.1\r\nHost: shop.example.com\r\n\r\n");
  return String(await once(socket, "data"));
}

function certifiedName(port: number, servername: string): Promise<unknown> {
  return dialTls(port, servername).then((socket) => socket.getPeerCertificate().subject.CN, () => "none");
}

test("pipelined requests are all answered, also behind a body with a trailer", async () => {
  const socket = await dial((await open()).port);
  socket.write(
    "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n4\r\ndata\r\n0\r\nX-Sum: 1\r\n\r\n" +
      "GET / HTTP/1.1\r\nHost: a\r\n\r\nGET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n",
  );
  expect((await socket.toArray()).join("").match(/hello/g)).toHaveLength(3);
});

test.if(tcpListeners.canShareListeningSockets())(
  "slow headers end a connection, unless it has brought a request",
  async () => {
    const { port } = await open([SHOP], { firstHeadersMs: 500 });
    const served = await dialTls(port);
    await ask(served);
    const slow: Socket = (await dialTls(port)).resume().on("error", () => slow.destroy());
    for (const socket of [served, slow]) socket.write("GET / HTTP/1.1\r\nHost: a\r\nSlow: ");
    await until(() => {
      for (const socket of [served, slow]) socket.write("a");
      return slow.closed;
    }, "the slow connection to end");
    served.write("\r\n\r\n");
    expect(String(await once(served, "data"))).toContain("hello");
  },
);

test("a name gets its own certificate, else a wildcard, else none", async () => {
  const opened = await open([]);
  expect(await certifiedName(opened.port, SHOP.host)).toBe("none");
  for (const list of [[SHOP, WILDCARD], [WILDCARD, SHOP]]) {
    await opened.setCertificates(list);
    const names = ["Shop.Example.COM", "BLOG.example.com", "a.b.example.com", "example.com", "invalid", ""];
    expect(await Promise.all(names.map((name) => certifiedName(opened.port, name))))
      .toEqual([SHOP.host, WILDCARD.host, "none", "none", "none", "none"]);
  }
});

for (const isShared of new Set([tcpListeners.canShareListeningSockets(), false])) {
  test(`with ${isShared ? "one socket" : "a socket for each server"}, a broken certificate changes nothing, and closing frees the port`, async () => {
    using _ = spyOn(tcpListeners, "canShareListeningSockets").mockReturnValue(isShared);
    const opened = await open([WILDCARD]);
    await opened.setCertificates([SHOP]);
    await expect(opened.setCertificates([{ ...WILDCARD, key: "broken" }])).rejects.toThrow();
    expect(await certifiedName(opened.port, SHOP.host)).toBe(SHOP.host);
    clients.pop()!.destroy();
    await opened.close(NEVER);
    await opened.setCertificates([SHOP]);
    await expect(dial(opened.port)).rejects.toMatchObject({ code: "ECONNREFUSED" });
  });
}

test("a port is not shared with another program, nor with another home", async () => {
  const serve = (port: number) => Bun.serve({ hostname: HOST, port, reusePort: true, fetch: () => new Response() });
  using other = serve(0);
  await expect(open([], { port: other.port! })).rejects.toMatchObject({ code: "EADDRINUSE" });
  const port = await freePort();
  await open([], { port });
  expect(() => serve(port)).toThrow();
  process.env["CELL_HOME"] += "2";
  await expect(open([], { port })).rejects.toMatchObject({ code: "EADDRINUSE" });
});

async function freePort(): Promise<number> {
  const opened = await open();
  await opened.close(NEVER);
  return opened.port;
}

describe.if(process.platform === "linux")("on Linux", () => {
  test("new certificates close no connection", async () => {
    const opened = await open([SHOP]);
    const { port } = opened;
    const silent = await dial(port);
    const idle = await dialTls(port);
    await ask(idle);
    const http2 = connectHttp2(`https://${HOST}:${port}`, CLIENT);
    const askHttp2 = async (): Promise<string> => String(await once(http2.request({ ":path": "/" }), "data"));
    await askHttp2();
    const webSocket = new WebSocket(`wss://${HOST}:${port}`, { tls: { ca: CLIENT.ca, serverName: SHOP.host } });
    clients.push(http2, { destroy: () => webSocket.close() });
    await once(webSocket, "open");

    const answers: Promise<string>[] = [];
    for (let count = 0; count < 20; count++) {
      answers.push(dialTls(port).then(ask));
      await new Promise(setImmediate);
      await opened.setCertificates([WILDCARD]);
    }

    answers.push(ask(idle), askHttp2(), ask(connectTls({ ...CLIENT, socket: silent })));
    for (const answer of await Promise.all(answers)) expect(answer).toEndWith("hello");
    webSocket.send("still here");
    expect((await once(webSocket, "message"))[0].data).toBe("still here");
  });

  test("old servers are freed, although an older one still has a connection", async () => {
    const opened = await open([SHOP]);
    const oldest = await dialTls(opened.port);
    const descriptors = readdirSync("/proc/self/fd").length;
    for (let count = 0; count < 40; count++) {
      const socket = await dialTls(opened.port);
      await opened.setCertificates([SHOP]);
      await once(socket.end().resume(), "close");
    }
    expect(readdirSync("/proc/self/fd").length).toBeLessThan(descriptors + 10);
    await until(() => (Bun.gc(true), heapStats().objectTypeCounts["HTTPSServer"]! < 20), "the collection of servers");
    expect(await ask(oldest)).toEndWith("hello");
  });

  test("a successor gets the waiting connections, and the old port asks its clients to leave", async () => {
    const port = await freePort();
    const old = await open(undefined, { port, text: "old" });
    const kept = await dial(port);
    await ask(kept);
    const [offer] = readdirSync(runDirectory());
    writeFileSync(join(runDirectory(), offer!.replace(`.${process.pid}.`, `.${2 ** 30}.`)), "of a crashed process");
    await expect(open([], { port })).rejects.toMatchObject({ code: "EADDRINUSE" });
    const successor = await open(undefined, { port, text: "new" });
    const waiting = await dial(port);
    const closed = old.close(NEVER);
    expect(await ask(kept)).toMatch(/Connection: close.*old$/s);
    expect(await ask(waiting)).toMatch(/(?:new|old)$/);
    await closed;
    expect(await ask(await dial(port))).toEndWith("new");
    for (const client of clients) client.destroy();
    await successor.close(NEVER);
    expect(readdirSync(runDirectory())).toEqual([]);
  });

  test.skipIf(lacksTools("ss"))("the accept queue stays long", async () => {
    const opened = await open([]);
    await opened.setCertificates([SHOP]);
    const allowed = Math.min(4096, Number(await Bun.file("/proc/sys/net/core/somaxconn").text()));
    expect((await Bun.$`ss -Hltn sport = :${opened.port}`.text()).split(/\s+/)[2]).toBe(String(allowed));
  });
});
