import { expect, test } from "bun:test";
import { CellError, KIB, MINUTE, SECOND } from "../../base/mod.ts";
import { inSoak, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { EchoClient, type Impairments, LossyRelay, QuicWorld, send, until } from "./testing/mod.ts";

/** A client behind a relay, and the relay. */
async function behindRelay(world: QuicWorld, impairments: Impairments, options = {}) {
  const { port } = await world.listen({ options });
  const relay = await LossyRelay.start(port, impairments);
  const client = new EchoClient(await world.dial(relay.port, { options }));
  return { relay, client, [Symbol.dispose]: () => relay.close() };
}

test("frames arrive whole and in order over a network that loses, repeats and reorders", async () => {
  await using world = await QuicWorld.create();
  using pair = await behindRelay(world, { delayMs: 2, loss: 0.03, reorder: 0.1, duplicate: 0.05, seed: 3 });
  const { client, relay } = pair;
  for (let callId = 1; callId <= 200; callId++) send(client.link, callId, new Uint8Array((callId * 37) % (4 * KIB)));
  await until(() => client.answers.length === 200 || client.end !== undefined);
  expect(client.answers).toEqual(Array.from({ length: 200 }, (_, index) => index + 1));
  expect(relay.lost).toBeGreaterThan(0);
});

test("with nearly every second datagram lost, calls are slow and are answered", async () => {
  await using world = await QuicWorld.create();
  using pair = await behindRelay(world, { loss: 0.5, lossRunMax: 2, delayMs: 1, seed: 5 }, { idleMs: 5 * MINUTE });
  for (let callId = 1; callId <= 10; callId++) await pair.client.ask(callId);
  expect(pair.client.answers.length).toBe(10);
}, SOAK_LIMIT_MS);

test("a client whose address changes keeps its connection and its calls", async () => {
  await using world = await QuicWorld.create();
  using pair = await behindRelay(world, { delayMs: 1 });
  const { client, relay } = pair;
  await client.ask(1);
  for (let callId = 2; callId <= 5; callId++) {
    const asked = client.ask(callId);
    await relay.rebind();
    await asked;
  }
  expect(client.answers).toEqual([1, 2, 3, 4, 5]);
  expect(world.accepted.length).toBe(1);
});

test("a network that carries nothing any more is noticed by both sides within the idle time", async () => {
  await using world = await QuicWorld.create();
  using pair = await behindRelay(world, {}, { idleMs: 4_000, keepAliveMs: 100 });
  const { client, relay } = pair;
  await client.ask(1);
  // Signs of life go both ways when nobody says anything.
  const { passed } = relay;
  await until(() => relay.passed > passed + 40);
  expect(client.end).toBeUndefined();
  relay.impairments = { loss: 1 };
  const atServer = world.accepted[0] as unknown as { closed: boolean };
  await until(() => client.end !== undefined && atServer.closed);
  expect(client.end).toBeInstanceOf(CellError);
  expect(client.end).toMatchObject({ code: "UNAVAILABLE", message: expect.stringContaining("silent for too long") });
});

inSoak("a connection on which nobody speaks outlives the runtime's patience", async () => {
  await using world = await QuicWorld.create();
  const client = new EchoClient(await world.dial((await world.listen()).port));
  // The runtime's timer is native: no fake clock reaches it.
  const untilMs = performance.now() + 70 * SECOND;
  await until(() => client.end !== undefined || performance.now() > untilMs);
  await client.ask(1);
  expect(client.answers).toEqual([1]);
}, SOAK_LIMIT_MS);

test("peers that die without a word hold nobody else up", async () => {
  await using world = await QuicWorld.create();
  const options = { keepAliveMs: 100, idleMs: MINUTE };
  const { port } = await world.listen({ options });
  const relay = await LossyRelay.start(port);
  const lost = await Promise.all(Array.from({ length: 16 }, () => world.dial(relay.port, { options })));
  const lostAtServer = [...world.accepted];
  const living = new EchoClient(await world.dial(port, { options }));
  // From here on the machine says of every packet to the dead peers that nobody is there, to both sides.
  relay.close();
  for (let callId = 1; callId <= 200; callId++) {
    for (const link of [...lost, ...lostAtServer]) send(link, callId, new Uint8Array(8));
    await living.ask(callId);
    // Packets to the dead peers are sent again meanwhile.
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  // After such an error the runtime sends nothing at all for a while, so an answer takes until the dead are given up.
  expect(lost.filter((link) => (link as unknown as { closed: boolean }).closed)).toEqual([]);
}, SOAK_LIMIT_MS);

test("an address that this machine cannot send to is told at once, and holds nobody up", async () => {
  await using world = await QuicWorld.create();
  const client = new EchoClient(await world.dial((await world.listen()).port));
  // The kernel sends nothing to all hosts of a network for a program that did not ask for that.
  const attempt = world.dial(9, { host: "127.255.255.255" });
  const failed = attempt.then(() => undefined, (error: CellError) => error);
  for (let callId = 1; callId <= 20; callId++) await client.ask(callId);
  expect(await failed).toMatchObject({
    code: "UNAVAILABLE",
    data: { started: false },
    message: "connecting to 127.255.255.255:9 by QUIC: this machine cannot send there (EACCES)",
  });
});

test("a link knows QUIC's estimate of its round trip, in milliseconds", async () => {
  await using world = await QuicWorld.create();
  using pair = await behindRelay(world, { delayMs: 20 });
  await pair.client.ask(1);
  // The bounds tell the unit: a busy machine adds to the 40 ms.
  expect(pair.client.link.rttMs).toBeWithin(20, 20_000);
});
