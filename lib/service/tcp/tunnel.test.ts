import { expect, test } from "bun:test";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { CellError, MIB } from "../../base/mod.ts";
import { inLongRun, lacksTools } from "../../base/testing/mod.ts";
import { claimName } from "../../host/home/mod.ts";
import { descriptorOf, enlargeAcceptQueue } from "../../host/sys/mod.ts";
import { ownRefusal } from "../../rpc/mod.ts";
import { type Directory, serviceAway, ServiceClient } from "../../rpc/routing/mod.ts";
import { finishSchema } from "../../schema/mod.ts";
import { openService } from "../client/mod.ts";
import { chooseDirectory } from "../discovery/mod.ts";
import { PROXY_METHODS, withProxyMethods } from "../proxy_protocol/mod.ts";
import { serve } from "../server/mod.ts";
import { serveHandlers, TestHome } from "../testing/mod.ts";
import { connectToPort, exposedHandlers, ownUser, portHandlers, tcpHandlers, Tunnel } from "./mod.ts";
import { received, send } from "./socket_streams.ts";

/** Serves a program as "db". Its handler refuses the first `refusals` calls after their first bytes. */
async function serveDb(home: TestHome, program: (socket: Socket) => unknown, refusals = 0): Promise<void> {
  const server = createServer({ allowHalfOpen: true }, (socket) => program(socket.on("error", () => {})));
  await once(server.listen({ host: "127.0.0.1", port: 0 }), "listening");
  enlargeAcceptQueue(descriptorOf(server));
  const { fn: relay } = tcpHandlers((server.address() as AddressInfo).port)[PROXY_METHODS.tcp]!;
  async function* refuse(bytes: AsyncIterator<Uint8Array>): AsyncGenerator<never> {
    await bytes.next();
    yield Promise.reject(ownRefusal(new CellError("UNAVAILABLE", "not now")));
  }
  const fn = (bytes: never): unknown => refusals-- > 0 ? refuse(bytes) : relay(bytes);
  const schema = withProxyMethods(finishSchema({ name: "db", methods: {}, types: {} }), { isTcp: true });
  const service = await serve(schema, { [PROXY_METHODS.tcp]: { fn } }, await claimName("db"), () => {});
  home.defer(() => (server.close(), service.drain(0)));
}

async function openTunnel(home: TestHome, warn: (message: string) => void = () => {}): Promise<() => Promise<Socket>> {
  const tunnel = new Tunnel({ open: () => openService("db"), admit: ownUser(), warn });
  home.defer(() => tunnel.close());
  const port = await tunnel.listen(0);
  return () => connectToPort(port, undefined);
}

async function textOf(socket: Socket): Promise<string> {
  return Buffer.concat(await Array.fromAsync(received(socket))).toString();
}

test("a server speaks first, and answers after the client has closed its direction", async () => {
  await using home = new TestHome();
  await serveDb(home, async (socket) => {
    socket.write("hello ");
    socket.end((await textOf(socket)).toUpperCase());
  });
  const socket = await (await openTunnel(home))();
  await once(socket, "readable");
  expect(await textOf(socket.end("you"))).toBe("hello YOU");
});

test("a client goes on sending after the server has closed its direction", async () => {
  await using home = new TestHome();
  const heard = Promise.withResolvers<string>();
  await serveDb(home, (socket) => heard.resolve(textOf(socket.end("bye"))));
  const socket = await (await openTunnel(home))();
  expect(await textOf(socket)).toBe("bye");
  socket.end("late");
  expect(await heard.promise).toBe("late");
});

inLongRun("a sender is never far ahead of a reader that pauses", async () => {
  await using home = new TestHome();
  await serveDb(home, (socket) => socket.pipe(socket));
  const socket = await (await openTunnel(home))();
  const piece = new Uint8Array(MIB);
  const totalBytes = 160 * MIB;
  let sentBytes = 0;
  let readBytes = 0;
  let aheadMax = 0;
  const sending = (async () => {
    for (; sentBytes < totalBytes; sentBytes += MIB) await send(socket, piece);
    socket.end();
  })();
  for await (const chunk of received(socket)) {
    if (readBytes === 0) await Bun.sleep(300);
    aheadMax = Math.max(aheadMax, sentBytes - (readBytes += chunk.length));
  }
  await sending;
  expect(readBytes).toBe(totalBytes);
  // The buffers of eight sockets lie in between.
  expect(aheadMax).toBeLessThan(totalBytes / 2);
});

inLongRun("more connections are open at once than one client of a service carries", async () => {
  await using home = new TestHome();
  await serveDb(home, (socket) => socket.write("hi"));
  const connect = await openTunnel(home);
  const sockets = await Promise.all(Array.from({ length: 1100 }, connect));
  await Promise.all(sockets.map((socket) => once(socket, "data")));
  for (const socket of sockets) socket.destroy();
});

test.skipIf(lacksTools("ss"))("the accept queue holds a burst of connections", async () => {
  await using home = new TestHome();
  const tunnel = new Tunnel({ open: () => openService("db"), admit: ownUser(), warn: () => {} });
  home.defer(() => tunnel.close());
  const row = await Bun.$`ss -Hltn sport = :${await tunnel.listen(0)}`.text();
  const systemMax = Number(await Bun.file("/proc/sys/net/core/somaxconn").text());
  expect(Number(row.split(/\s+/)[2])).toBe(Math.min(4096, systemMax));
});

test("a call that an instance refuses is repeated with the same bytes", async () => {
  await using home = new TestHome();
  await serveDb(home, (socket) => socket.pipe(socket), 2);
  expect(await textOf((await (await openTunnel(home))()).end("again"))).toBe("again");
});

test.each([{}, { publicPort: 2222 }])("a new connection waits for a service that is not found: %j", async (target) => {
  await using home = new TestHome();
  const server = createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket));
  await once(server.listen({ host: "127.0.0.1", port: 0 }), "listening");
  const { port } = server.address() as AddressInfo;
  const handlers = { ...tcpHandlers(port), ...portHandlers(() => ({ host: "127.0.0.1", port })) };
  const typed = finishSchema({ name: "db", methods: {}, types: {} });
  const schema = withProxyMethods(typed, { isTcp: true, ports: { 2222: 22 } });
  const service = await serve(schema, handlers, await claimName("db"), () => {});
  home.defer(() => (server.close(), service.drain(0)));
  const errors = [serviceAway("its node is silent"), ...Array(4).fill(new CellError("NOT_FOUND", "no agent runs"))];
  const directory: Directory = {
    list: () => Promise.resolve([]),
    find: (name) => errors.length > 0 ? Promise.reject(errors.pop()) : chooseDirectory(name, "uds").find(name),
  };
  const open = (): ServiceClient => new ServiceClient("db", directory, {});
  const tunnel = new Tunnel({ open, admit: () => undefined, warn() {}, ...target });
  home.defer(() => tunnel.close());
  const socket = await connectToPort(await tunnel.listen(0), undefined);
  socket.write("patient");
  await once(socket, "readable");
  expect(await textOf(socket.end())).toBe("patient");
});

test.skipIf(process.platform !== "linux")(
  "a connection whose client has closed it does not wait for its service",
  async () => {
    await using home = new TestHome();
    let searches = 0;
    const directory: Directory = {
      list: () => Promise.resolve([]),
      find: () => (searches++, Promise.reject(new CellError("NOT_FOUND", "no agent runs"))),
    };
    const { promise: refusal, resolve: warn } = Promise.withResolvers<string>();
    const tunnel = new Tunnel({ open: () => new ServiceClient("db", directory, {}), admit: () => undefined, warn });
    home.defer(() => tunnel.close());
    (await connectToPort(await tunnel.listen(0), undefined)).end("late");
    expect(await refusal).toContain("no agent runs");
    expect(searches).toBeLessThan(10);
  },
);

test("a reset of the program's connection is a reset for the client", async () => {
  await using home = new TestHome();
  await serveDb(home, (socket) => socket.once("data", () => socket.resetAndDestroy()));
  const socket = await (await openTunnel(home))();
  socket.write("x");
  expect(await textOf(socket).catch(({ code }) => code)).toBe("ECONNRESET");
});

test("a service without [cell.tcp] is named", async () => {
  await using home = new TestHome();
  await serveHandlers(home, "db", { add: () => 1 });
  const warned = Promise.withResolvers<string>();
  await (await openTunnel(home, warned.resolve))();
  expect(await warned.promise).toBe("db takes no TCP connections: its cell.toml has no [cell.tcp]");
});

test("a visitor of a public port outlasts a call that breaks before its confirmation", async () => {
  await using home = new TestHome();
  const server = createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket));
  await once(server.listen({ host: "127.0.0.1", port: 0 }), "listening");
  let calls = 0;
  const handlers = portHandlers(() => {
    if (++calls === 1) throw new CellError("UNAVAILABLE", "the call may have started");
    return { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
  });
  const typed = finishSchema({ name: "db", methods: {}, types: {} });
  const schema = withProxyMethods(typed, { isTcp: false, ports: { 2222: 22 } });
  const service = await serve(schema, handlers, await claimName("db"), () => {});
  home.defer(() => (server.close(), service.drain(0)));
  const tunnel = new Tunnel({ open: () => openService("db"), admit: () => undefined, warn() {}, publicPort: 2222 });
  home.defer(() => tunnel.close());
  const socket = await connectToPort(await tunnel.listen(0), undefined);
  expect([await textOf(socket.end("once")), calls]).toEqual(["once", 2]);
});

test("only a tunnel reaches an image's port, and only an exposed one", async () => {
  await using home = new TestHome();
  const server = createServer((socket) => socket.on("error", () => {}).end("hello"));
  await once(server.listen({ host: "127.0.0.1", port: 0 }), "listening");
  const { port } = server.address() as AddressInfo;
  const typed = finishSchema({ name: "db", methods: {}, types: {} });
  const schema = withProxyMethods(typed, { isTcp: true, image: Object({ expose: [port] }) });
  const handlers = { ...tcpHandlers(port), ...exposedHandlers([port], "127.0.0.1") };
  const service = await serve(schema, handlers, await claimName("db"), () => {});
  home.defer(() => (server.close(), service.drain(0)));
  const tunnel = new Tunnel({ open: () => openService("db"), admit: () => undefined, warn() {}, exposedPort: port });
  home.defer(() => tunnel.close());
  expect(await textOf((await connectToPort(await tunnel.listen(0), undefined)).end())).toBe("hello");

  const client = openService("db");
  home.defer(() => client.close());
  const outcome = (port: number, options = {}): Promise<unknown> =>
    Array.fromAsync(client.stream(PROXY_METHODS.exposed, [port, (async function* () {})()], options)).catch(String);
  expect(await outcome(port)).toContain("not through a gateway");
  expect(await outcome(port, { http: Buffer.from("{}") })).toContain("not through a gateway");
  expect(await outcome(1, { http: new Uint8Array(0) })).toContain("no port 1 in expose");
});
