import { afterEach, expect, jest, test } from "bun:test";
import { KIB, MIB, seededRandom } from "../../base/mod.ts";
import { SOAK_LIMIT_MS, soakSize } from "../../base/testing/mod.ts";
import { proveIdentity } from "../identity/mod.ts";
import { encodeIntroduction, INTRODUCTION_BYTES_MAX, IntroductionKind } from "./identity_introduction.ts";
import { Flood } from "../testing/handshake_flood.ts";
import { pollUntil } from "../testing/poll_until.ts";
import { DEFAULT_QUIC_OPTIONS } from "./quic_options.ts";
import { EchoClient, QuicWorld, RawClient, send, until } from "./testing/mod.ts";

afterEach(() => void jest.useRealTimers());

const GARBAGE_DATAGRAMS = soakSize(100_000, 1_000_000);
const HALF_HANDSHAKES = soakSize(150, 5_000);

test("100,000 datagrams of garbage do not hurt who is connected, nor who connects", async () => {
  await using world = await QuicWorld.create();
  const listener = await world.listen();
  const client = new EchoClient(await world.dial(listener.port));
  const random = seededRandom(11);
  const noise = new Uint8Array(1_500).map(() => random() * 256);
  const socket = await Bun.udpSocket({
    hostname: "127.0.0.1",
    connect: { hostname: "127.0.0.1", port: listener.port },
    socket: { data() {} },
  });
  let asked = 0;
  for (let sent = 0; sent < GARBAGE_DATAGRAMS; sent++) {
    // One after the other, with garbage before each, behind it and with its answer.
    if (sent % 100 === 0 && client.answers.length === asked) send(client.link, ++asked, new Uint8Array(64));
    const from = Math.floor(random() * 256);
    noise[from] = Math.floor(random() * 256);
    socket.send(noise.subarray(from, from + 1 + Math.floor(random() * 1_240)));
    if (sent % 100 === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  const late = new EchoClient(await world.dial(listener.port));
  await late.ask(1);
  await until(() => client.answers.length === asked || client.end !== undefined);
  expect(client.answers).toEqual(Array.from({ length: asked }, (_, index) => index + 1));
  expect(listener.unauthenticated).toBe(0);
  socket.close();
}, SOAK_LIMIT_MS);

test("handshakes that nobody finishes hold few places, and keep nobody out", async () => {
  await using world = await QuicWorld.create();
  const unauthenticatedMax = 20;
  const listener = await world.listen({ options: { unauthenticatedMax } });
  const client = new EchoClient(await world.dial(listener.port));
  const initials = await captureInitials(world, HALF_HANDSHAKES);
  const socket = await Bun.udpSocket({
    hostname: "127.0.0.1",
    connect: { hostname: "127.0.0.1", port: listener.port },
    socket: { data() {} },
  });
  let mostUnauthenticated = 0;
  // On a busy machine the listener takes them for a flood and has some dropped, so they are sent again.
  for (
    let index = 0;
    index < initials.length || mostUnauthenticated < unauthenticatedMax || world.refused.length === 0;
    index++
  ) {
    socket.send(initials[index % initials.length]!);
    if (index % 10 === 0) {
      await client.ask(index + 1);
      mostUnauthenticated = Math.max(mostUnauthenticated, listener.unauthenticated);
    }
    if (index === Math.floor(initials.length / 2)) await new EchoClient(await world.dial(listener.port)).ask(1);
  }
  expect(mostUnauthenticated).toBe(unauthenticatedMax);
  await new EchoClient(await world.dial(listener.port)).ask(1);
  socket.close();
}, SOAK_LIMIT_MS);

test.if(process.platform === "linux")(
  "calls are answered while handshakes come faster than they are answered",
  async () => {
    await using world = await QuicWorld.create();
    const listener = await world.listen();
    const client = new EchoClient(await world.dial(listener.port));
    const [firstPacket] = await captureInitials(world, 1);
    using flood = new Flood(listener.port, firstPacket);
    await until(() => listener.unauthenticated > 0);
    for (let callId = 1; callId <= 10; callId++) await client.ask(callId);
    expect(flood.isOver).toBe(false);
  },
);

test("a handshake that nobody finishes holds its place for its time", async () => {
  await using world = await QuicWorld.create();
  const [initial] = await captureInitials(world, 1);
  const { handshakeMs } = DEFAULT_QUIC_OPTIONS;
  jest.useFakeTimers();
  const listener = await world.listen({ options: { handshakeMs } });
  const socket = await Bun.udpSocket({ hostname: "127.0.0.1" });
  socket.send(initial!, listener.port, "127.0.0.1");
  await pollUntil(() => listener.unauthenticated === 1);
  jest.advanceTimersByTime(handshakeMs - 1);
  expect([listener.unauthenticated, world.refused.length]).toEqual([1, 0]);
  jest.advanceTimersByTime(1);
  expect([listener.unauthenticated, world.refused.length]).toEqual([0, 1]);
  socket.close();
});

test("an address that never answers gets at most three times the bytes that came in its name", async () => {
  await using world = await QuicWorld.create();
  const [initial] = await captureInitials(world, 1);
  // Long enough for the listener to repeat its answer.
  const listener = await world.listen({ options: { handshakeMs: 1_500 } });
  let answeredBytes = 0;
  const socket = await Bun.udpSocket({
    hostname: "127.0.0.1",
    socket: { data: (_, bytes) => void (answeredBytes += bytes.length) },
  });
  socket.send(initial!, listener.port, "127.0.0.1");
  await until(() => world.refused.length === 1 && answeredBytes > 0);
  socket.close();
  expect(answeredBytes).toBeLessThanOrEqual(3 * initial!.length);
});

/** First datagrams of clients that go on to say nothing. */
async function captureInitials(world: QuicWorld, count: number): Promise<Uint8Array[]> {
  const initials: Uint8Array[] = [];
  const sink = await Bun.udpSocket({
    hostname: "127.0.0.1",
    binaryType: "uint8array",
    socket: { data: (_, bytes) => void initials.push(bytes.slice()) },
  });
  while (initials.length < count) {
    const before = initials.length;
    const rawClient = await RawClient.connect(sink.port, world.client);
    rawClient.session.opened.catch(() => {});
    await until(() => initials.length > before);
    rawClient.leave();
  }
  sink.close();
  return initials;
}

test("a client that finishes its handshake and says nothing is sent away in time", async () => {
  await using world = await QuicWorld.create();
  const { handshakeMs } = DEFAULT_QUIC_OPTIONS;
  jest.useFakeTimers();
  const listener = await world.listen({ options: { handshakeMs } });
  const rawClient = await RawClient.connect(listener.port, world.client);
  await rawClient.session.opened;
  jest.advanceTimersByTime(handshakeMs);
  await pollUntil(() => rawClient.end !== undefined && world.refused.length === 1);
  expect(world.refused[0]!.message).toContain(`did not authenticate within ${handshakeMs} ms`);
  expect(listener.unauthenticated).toBe(0);
  rawClient.leave();
});

test("a client whose first bytes are no introduction is refused, whatever their lengths", async () => {
  await using world = await QuicWorld.create();
  const listener = await world.listen();
  const random = seededRandom(5);
  const attempts = [
    Uint8Array.of(0, 0, 0, 0),
    Uint8Array.of(1, IntroductionKind.admitted, 0, 0),
    Uint8Array.of(1, IntroductionKind.proof, 0xff, 0xff),
    Uint8Array.of(1, IntroductionKind.proof, 0, 0),
    encodeIntroduction(IntroductionKind.proof, new Uint8Array(INTRODUCTION_BYTES_MAX)),
    ...Array.from({ length: 10 }, () => new Uint8Array(300).map(() => random() * 256)),
  ];
  for (const bytes of attempts) {
    const refusedBefore = world.refused.length;
    const rawClient = await RawClient.connect(listener.port, world.client);
    await rawClient.session.opened;
    const stream = await rawClient.say(bytes);
    let answered = 0;
    for await (const batch of stream) for (const chunk of batch) answered += chunk.length;
    expect(answered).toBeGreaterThan(0);
    // At most REPORTS_MAX are told.
    await until(() => world.refused.length > refusedBefore || listener.unauthenticated === 0);
    rawClient.leave();
  }
  expect(world.accepted).toEqual([]);
});

/** A client that was let in and does what it likes from then on. */
async function admitted(world: QuicWorld, port: number) {
  const rawClient = await RawClient.connect(port, world.client);
  await rawClient.session.opened;
  const before = world.accepted.length;
  const proof = proveIdentity(world.client, world.server.certificate);
  const stream = await rawClient.say(encodeIntroduction(IntroductionKind.proof, proof));
  await until(() => world.accepted.length > before);
  return { rawClient, stream, link: world.accepted.at(-1)! };
}

test("a client gets one stream: no second one is ever opened", async () => {
  await using world = await QuicWorld.create();
  const { port } = await world.listen();
  const honest = new EchoClient(await world.dial(port));
  const { rawClient } = await admitted(world, port);
  for (let stream = 0; stream < 100; stream++) {
    void rawClient.session.createBidirectionalStream().then((opened) => {
      opened.onerror = () => {};
      opened.writer.writeSync(new Uint8Array(1000));
    }, () => {});
  }
  for (let callId = 1; callId <= 50; callId++) await honest.ask(callId);
  expect(world.accepted.length).toBe(2);
  rawClient.leave();
});

test("a client that resets its stream, or leaves in the middle of a frame, ends its own link only", async () => {
  await using world = await QuicWorld.create();
  const { port } = await world.listen();
  const honest = new EchoClient(await world.dial(port));
  for (const how of ["reset", "leave"] as const) {
    const { rawClient, stream, link } = await admitted(world, port);
    // A header that announces more than comes.
    stream.writer.writeSync(Uint8Array.of(200, 0, 0, 0, 4, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 7));
    await until(() => link.midFrame);
    if (how === "reset") stream.destroy(undefined, { code: 9 });
    else rawClient.leave();
    await until(() => (link as unknown as { closed: boolean }).closed);
    rawClient.leave();
    await honest.ask(how === "reset" ? 1 : 2);
  }
});

test("a client that never reads holds up nobody but itself, and what is held for it is bounded", async () => {
  await using world = await QuicWorld.create();
  const { port } = await world.listen();
  const honest = new EchoClient(await world.dial(port));
  const { rawClient, stream, link } = await admitted(world, port);
  await stream[Symbol.asyncIterator]().next();
  const frame = new Uint8Array(20 + 64 * KIB);
  frame.set([0, 0, 1, 0, 4, 0, 0, 0, 1]);
  for (let sent = 0; sent < 64; sent++) stream.writer.writeSync(frame);
  await until(() => !link.writable);
  for (let callId = 1; callId <= 50; callId++) await honest.ask(callId);
  // An echo without the protocol's own limits queues what the peer's window lets in.
  expect(link.queuedBytes).toBeLessThan(8 * MIB);
  rawClient.leave();
  await until(() => (link as unknown as { closed: boolean }).closed);
});

test("a client that sends more than it was granted to somebody who has paused is sent away", async () => {
  await using world = await QuicWorld.create();
  const { port } = await world.listen();
  const { rawClient, stream, link } = await admitted(world, port);
  link.pause();
  stream.writer.writeSync(new Uint8Array(MIB));
  await until(() => rawClient.end !== undefined);
  expect(rawClient.end).toMatchObject({ reason: "more was sent than was granted" });
  rawClient.leave();
});
