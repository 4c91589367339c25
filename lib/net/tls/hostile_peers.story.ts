import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { constants } from "node:crypto";
import { connect as connectPlain, type Socket } from "node:net";
import { connect as connectSecure, type ConnectionOptions, type TLSSocket } from "node:tls";
import { KIB, MIB } from "../../base/mod.ts";
import { soakSize } from "../../base/testing/mod.ts";
import { formatPem } from "../identity/mod.ts";
import { CLOSE_LINGER_MS, refusalLogLine } from "../mod.ts";
import { pollUntil as until } from "../testing/poll_until.ts";
import { ANONYMOUS_BYTES_MAX, ANONYMOUS_QUEUE_BYTES, HANDSHAKE_BYTES_MAX } from "./inbound_handshake.ts";
import type { TlsListener } from "./mod.ts";
import { REPORTS_MAX } from "../identity/refusal_log.ts";
import { DIAL_MS } from "./dial_tls.ts";
import { Asker } from "./testing/echo.ts";
import { TlsWorld } from "./testing/tls_world.ts";
import { DEFAULT_TLS_LIMITS } from "./unauthenticated_client_limits.ts";

const { handshakeMs, anonymousMs } = DEFAULT_TLS_LIMITS;
/** A listener that gives a handshake its time and no more. */
const HURRIED = { limits: { handshakeMs } };
/** As many as a soak makes; fewer otherwise, so that a run takes a moment. */
const FLOOD = soakSize(300, 20_000);
/** Where attackers come from: another address than everybody else's. */
const ATTACKER = "127.0.0.7";

let world: TlsWorld;
const sockets: Socket[] = [];
// No time passes but what a test lets pass.
beforeEach(async () => {
  world = await TlsWorld.create();
  jest.useFakeTimers();
});
afterEach(async () => {
  jest.useRealTimers();
  for (const socket of sockets.splice(0)) socket.destroy();
  await world.dispose();
});

/** A connection that is up to no good. Resolves when it is there, and remembers what it was told and whether it is closed. */
async function attack({ port }: TlsListener, first: Uint8Array | string = "", localAddress = ATTACKER) {
  const socket = connectPlain({ host: "127.0.0.1", port, localAddress });
  sockets.push(socket);
  const attacker = { socket, isClosed: false, received: 0 };
  socket.on("error", () => {});
  socket.on("data", (chunk: Uint8Array) => void (attacker.received += chunk.length));
  socket.on("close", () => void (attacker.isClosed = true));
  await new Promise((resolve) => socket.once("connect", resolve).once("close", resolve));
  if (first.length > 0) socket.write(first);
  return attacker;
}

/** A client of node:tls, which does what it is told instead of what is right. */
function strange({ port }: TlsListener, options: ConnectionOptions) {
  const socket: TLSSocket = connectSecure({ host: "127.0.0.1", port, rejectUnauthorized: false, ...options });
  sockets.push(socket);
  const client = { socket, received: "", isClosed: false };
  socket.on("error", () => {});
  socket.on("data", (chunk: Uint8Array) => void (client.received += Buffer.from(chunk).toString("latin1")));
  socket.on("close", () => void (client.isClosed = true));
  return client;
}

async function expectServed(listener: TlsListener): Promise<void> {
  const link = await world.dial(listener);
  expect(await new Asker(link).ask("served")).toBe("served");
  link.close();
}

/** What an honest client's first flight looks like. */
async function clientHello(): Promise<Uint8Array> {
  const { promise, resolve } = Promise.withResolvers<Uint8Array>();
  const listener = Bun.listen({
    hostname: "127.0.0.1",
    port: 0,
    socket: { data: (socket, chunk) => (resolve(Uint8Array.from(chunk)), void socket.end()) },
  });
  try {
    await world.dial(listener).catch(() => {});
    return await promise;
  } finally {
    listener.stop(true);
  }
}

test("a client that connects and says nothing is closed after the time for a handshake", async () => {
  const listener = await world.listen(HURRIED);
  const silent = await attack(listener);
  await until(() => listener.unauthenticated === 1);
  jest.advanceTimersByTime(handshakeMs);
  await until(() => silent.isClosed);
  expect(world.refused[0]!.message).toContain(`it did not finish its handshake within ${handshakeMs} ms`);
  await until(() => listener.unauthenticated === 0);
});

test("a client that says its first words one byte at a time gets no more time than others", async () => {
  const hello = await clientHello();
  const listener = await world.listen(HURRIED);
  const slow = await attack(listener);
  await until(() => listener.unauthenticated === 1);
  for (let sent = 0; sent < 100; sent++) {
    expect(slow.isClosed).toBe(false);
    await new Promise<void>((resolve) => slow.socket.write(hello.subarray(sent, sent + 1), () => resolve()));
    jest.advanceTimersByTime(handshakeMs / 100);
  }
  await until(() => slow.isClosed);
});

test("a client that leaves its handshake half done is closed", async () => {
  const listener = await world.listen(HURRIED);
  const half = await attack(listener, await clientHello());
  await until(() => half.received > 500);
  jest.advanceTimersByTime(handshakeMs);
  await until(() => half.isClosed);
  expect(world.refused[0]!.message).toContain("did not finish its handshake");
  expect(refusalLogLine(world.refused[0]!)).not.toStartWith("warn");
});

test("garbage instead of a handshake is refused at once, and harms nobody", async () => {
  const listener = await world.listen();
  const hello = await clientHello();
  const requests = [await attack(listener, "GET / HTTP/1.1\r\n\r\n"), await attack(listener, new Uint8Array(100_000))];
  await until(() => requests.every(({ isClosed }) => isClosed));
  expect(world.refused.length).toBe(2);
  expect(world.refused.map(({ message }) => message)).toContainEqual(
    expect.stringContaining("the handshake failed: http request"),
  );
  const garbage: Uint8Array[] = [Buffer.alloc(5, 0x16)];
  for (let index = 0; index < 60; index++) {
    const broken = Uint8Array.from(hello);
    broken[(index * 37) % hello.length]! ^= 0x55;
    garbage.push(broken, crypto.getRandomValues(new Uint8Array(200)));
  }
  const attackers = await Promise.all(garbage.map((bytes) => attack(listener, bytes)));
  await expectServed(listener);
  // Some are the beginning of a handshake, which waits until its time is up.
  for (const { socket } of attackers) socket.destroy();
  await until(() => listener.unauthenticated === 0);
});

test("hundreds of handshakes that are never finished leave room for others, and calls go on", async () => {
  const listener = await world.listen({
    limits: { unauthenticatedPerAddressMax: 40, connectionsPerSecond: 65_536, connectionsPerSecondPerAddress: 65_536 },
  });
  const asker = new Asker(await world.dial(listener));
  const hello = await clientHello();
  const attackers: Awaited<ReturnType<typeof attack>>[] = [];
  for (let count = 0; count < FLOOD; count++) {
    attackers.push(await attack(listener, count % 2 === 0 ? hello : ""));
    if (count % 20 === 0) expect(await asker.ask(`call ${count}`)).toBe(`call ${count}`);
    if (count % 100 === 0) await expectServed(listener);
    expect(listener.unauthenticated).toBeLessThanOrEqual(41);
  }
  await until(() => attackers.filter(({ isClosed }) => isClosed).length === FLOOD - 40);
  await expectServed(listener);
  // A log is not flooded along.
  expect(world.refused.length).toBe(REPORTS_MAX);
  expect(world.refused[0]!.message).toContain(`accepting a connection of ${ATTACKER}:`);
});

test("who says nothing keeps nobody out, not even at its own address", async () => {
  const listener = await world.listen({ limits: { unauthenticatedPerAddressMax: 4 } });
  const elsewhere = await attack(listener);
  const silent = await Promise.all(Array.from({ length: 4 }, () => attack(listener, "", "127.0.0.1")));
  await until(() => listener.unauthenticated === 5);
  await expectServed(listener);
  await until(() => silent.filter(({ isClosed }) => isClosed).length === 1);
  expect(elsewhere.isClosed).toBe(false);
});

test("the total of unauthenticated peers is limited, and authenticated peers do not count", async () => {
  const listener = await world.listen({ limits: { unauthenticatedMax: 10, unauthenticatedPerAddressMax: 10 } });
  for (let count = 0; count < 12; count++) await world.dial(listener);
  expect(listener.unauthenticated).toBe(0);
  const attackers = await Promise.all(Array.from({ length: 12 }, () => attack(listener)));
  await until(() => attackers.filter(({ isClosed }) => isClosed).length === 2);
  expect(listener.unauthenticated).toBe(10);
  await expectServed(listener);
  await until(() => attackers.filter(({ isClosed }) => isClosed).length === 3);
  expect(listener.unauthenticated).toBe(9);
});

test("connections above the rate limit are closed before the handshake", async () => {
  const listener = await world.listen({ limits: { connectionsPerSecondPerAddress: 5 } });
  const hello = await clientHello();
  const attackers = await Promise.all(Array.from({ length: 30 }, () => attack(listener, hello)));
  await until(() => attackers.every(({ isClosed, received }) => isClosed || received > 0));
  expect(attackers.filter(({ received }) => received > 0).length).toBe(5);
  await expectServed(listener);
});

test("a client without a certificate stays as long as such a one may, and counts as an unauthenticated peer meanwhile", async () => {
  const listener = await world.listen({
    onAnonymous: world.onAnonymous,
    limits: { unauthenticatedMax: 3 },
  });
  const askers = await Promise.all([1, 2, 3].map(async () => new Asker(await world.dialAnonymously(listener))));
  expect(listener.unauthenticated).toBe(3);
  jest.advanceTimersByTime(anonymousMs - 1);
  expect(await askers[0]!.ask("for now")).toBe("for now");
  jest.advanceTimersByTime(1);
  for (const asker of askers) await asker.closed.promise;
  await until(() => listener.unauthenticated === 0);
  await expectServed(listener);
});

test("what a refused client sends is not read, and it is closed even when it stays", async () => {
  const listener = await world.listen(HURRIED);
  const refused = strange(listener, { ALPNProtocols: ["cell/1"] });
  refused.socket.once("data", () => refused.socket.write(Buffer.alloc(100_000)));
  await until(() => refused.received.includes("it has no certificate"));
  jest.advanceTimersByTime(handshakeMs);
  await until(() => refused.isClosed);
  await until(() => listener.unauthenticated === 0);
  expect(world.refused.map(({ code }) => code)).toEqual(["UNAUTHENTICATED"]);
});

test("a client that shows a chain of many certificates is closed before anybody looks at them", async () => {
  const listener = await world.listen({ onAnonymous: world.onAnonymous });
  const { privateKeyPem: key, chainPem } = world.client;
  const cert = chainPem.repeat(Math.ceil(HANDSHAKE_BYTES_MAX / 512));
  const verbose = strange(listener, { key, cert, ALPNProtocols: ["cell/1"] });
  await until(() => verbose.isClosed && world.refused.length > 0);
  expect(world.refused[0]!.message).toContain(`its handshake has more than ${HANDSHAKE_BYTES_MAX} bytes`);
  expect([verbose.received, world.accepted, listener.unauthenticated]).toEqual(["", [], 0]);
  await expectServed(listener);
});

test("a client that does not name the protocol is refused, with a certificate or without", async () => {
  const listener = await world.listen({ onAnonymous: world.onAnonymous });
  const { privateKeyPem: key, chainPem: cert } = world.client;
  for (
    const options of [{}, { key, cert }, { key, cert, ALPNProtocols: ["h2"] }, { key, cert, ALPNProtocols: ["cell/2"] }]
  ) {
    const client = strange(listener, options);
    await until(() => client.isClosed);
  }
  await until(() => world.refused.length === 4);
  expect([world.accepted, world.anonymous]).toEqual([[], []]);
});

test("for a client without a certificate that does not read, little waits", async () => {
  const listener = await world.listen({ onAnonymous: world.onAnonymous });
  strange(listener, { ALPNProtocols: ["cell/1"] });
  await until(() => world.anonymous.length === 1);
  const [link] = world.anonymous;
  // In one turn: the client, of this process, cannot read meanwhile.
  while (link!.writable) {
    link!.writer.append(new Uint8Array(KIB));
    link!.commit();
  }
  expect(link!.queuedBytes).toBeGreaterThan(0);
  expect(link!.queuedBytes).toBeLessThanOrEqual(ANONYMOUS_QUEUE_BYTES + KIB);
});

test("a client without a certificate that sends more than joining takes is told so, and closed", async () => {
  const listener = await world.listen({ onAnonymous: world.onAnonymous });
  const nameless = new Asker(await world.dialAnonymously(listener));
  const piece = "x".repeat(KIB);
  for (let count = 0; count < ANONYMOUS_BYTES_MAX / KIB - 1; count++) expect(await nameless.ask(piece)).toBe(piece);
  expect(await nameless.ask(piece)).toContain(`it may send ${ANONYMOUS_BYTES_MAX} bytes in all`);
  await nameless.closed.promise;
  const member = new Asker(await world.dial(listener));
  for (let count = 0; count < 2 * ANONYMOUS_BYTES_MAX / KIB; count++) expect(await member.ask(piece)).toBe(piece);
});

test("a client without a certificate that pours on after it was sent away is not read, and closed", async () => {
  const listener = await world.listen({ onAnonymous: world.onAnonymous });
  const pouring = strange(listener, { ALPNProtocols: ["cell/1"] });
  await until(() => world.anonymous.length === 1);
  world.anonymous[0]!.close();
  pouring.socket.write(Buffer.alloc(64 * MIB));
  await until(() => {
    jest.advanceTimersByTime(CLOSE_LINGER_MS);
    return pouring.isClosed;
  });
  expect(listener.unauthenticated).toBe(0);
});

test("where unauthenticated peers hold every place, the one that came first makes room, whatever it has got to", async () => {
  const limits = { unauthenticatedMax: 4 };
  const listener = await world.listen({ onAnonymous: world.onAnonymous, limits });
  const nameless = strange(listener, { ALPNProtocols: ["cell/1"] });
  await until(() => world.anonymous.length === 1);
  const silent = [await attack(listener), await attack(listener), await attack(listener)];
  await until(() => listener.unauthenticated === 4);
  await expectServed(listener);
  await until(() => nameless.isClosed);
  expect(silent.map(({ isClosed }) => isClosed)).toEqual([false, false, false]);
  for (let count = 0; count < 4; count++) silent.push(await attack(listener));
  await until(() => silent[0]!.isClosed && silent[1]!.isClosed && silent[2]!.isClosed);
  expect(listener.unauthenticated).toBeLessThanOrEqual(limits.unauthenticatedMax);
  await expectServed(listener);
});

test("older TLS than 1.3 is refused", async () => {
  const listener = await world.listen({ onAnonymous: world.onAnonymous });
  const { SSL_OP_NO_TLSv1_3 } = constants as unknown as { SSL_OP_NO_TLSv1_3: number };
  const old = strange(listener, { ALPNProtocols: ["cell/1"], maxVersion: "TLSv1.2", secureOptions: SSL_OP_NO_TLSv1_3 });
  await until(() => old.isClosed);
  expect(world.anonymous).toEqual([]);
  expect(world.refused[0]!.message).toContain("unsupported protocol");
});

test("a certificate of any other kind lets nobody in, not even as an unauthenticated peer", async () => {
  const { X509CertificateGenerator } = await import("@peculiar/x509");
  const listener = await world.listen({ onAnonymous: world.onAnonymous });
  const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await X509CertificateGenerator.createSelfSigned({ keys, signingAlgorithm: algorithm });
  const key = Buffer.from(await crypto.subtle.exportKey("pkcs8", keys.privateKey));
  const odd = strange(listener, {
    key: formatPem("PRIVATE KEY", key),
    cert: certificate.toString("pem"),
    ALPNProtocols: ["cell/1"],
  });
  await until(() => odd.isClosed);
  expect(odd.received).toContain("its certificate is not a Cell certificate");
  expect([world.accepted, world.anonymous]).toEqual([[], []]);
});

test("a node's own certificate is no instance's", async () => {
  const listener = await world.listen({ onAnonymous: world.onAnonymous });
  const { key, certificatePem } = world.clientNode;
  const asNode = {
    ...world.client,
    chainPem: certificatePem,
    privateKeyPem: key.privateKey.export({ type: "pkcs8", format: "pem" }) as string,
  };
  const error = await world.dial(listener, { credentials: () => asNode }).catch((thrown) => thrown);
  expect(error).toMatchObject({ code: "UNAUTHENTICATED" });
  expect(error.message).toContain("expected one that a node issued to an instance");
  expect([world.accepted, world.anonymous]).toEqual([[], []]);
});

test("a server that lets nobody in and says so in pieces, or never, is given up in time", async () => {
  const { privateKeyPem: key, chainPem: cert, authorityPem: ca } = world.server;
  let isShaken = false;
  const silent = Bun.listen({
    hostname: "127.0.0.1",
    port: 0,
    tls: { key, cert: cert + ca, requestCert: true, rejectUnauthorized: false, ALPNProtocols: "\x06cell/1" },
    socket: { data() {}, handshake: () => void (isShaken = true) },
  });
  try {
    const failed = world.dial(silent, { timeoutMs: DIAL_MS }).catch((thrown) => thrown);
    await until(() => isShaken);
    jest.advanceTimersByTime(DIAL_MS);
    const error = await failed;
    expect(error).toMatchObject({ code: "UNAVAILABLE", data: { started: false } });
    expect(error.message).toContain(`neither accepted nor refused the connection within ${DIAL_MS} ms`);
  } finally {
    silent.stop(true);
  }
});
