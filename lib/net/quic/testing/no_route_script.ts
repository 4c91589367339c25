/**
 * One socket with two peers, one of which this machine has no way to: runs in a network namespace of its own, where `LOST` is an address
 * of loopback. Prints how long the other peer's longest call took, in milliseconds.
 */
import { SECOND } from "../../../base/mod.ts";
import { loadQuic } from "../runtime_bindings.ts";
import { connectOptions, SOCKET_OPTIONS } from "../session_options.ts";
import { DEFAULT_QUIC_OPTIONS } from "../quic_options.ts";
import { EchoClient, QuicWorld } from "./quic_world.ts";

const LOST = "127.0.0.2";
/** Long enough for QUIC to send several refused packets again. */
const CALLING_MS = 3 * SECOND;
const TICK_MS = 20;

function loseRoute(): void {
  const { success, stderr } = Bun.spawnSync(["ip", "route", "replace", "unreachable", `${LOST}/32`, "table", "local"]);
  if (!success) throw new Error(`losing the route to ${LOST}: ${stderr}`);
}

/** A client that begins a handshake to which no answer can be sent. */
async function knock(world: QuicWorld, port: number): Promise<void> {
  const quic = await loadQuic();
  const endpoint = new quic.QuicEndpoint({ address: `${LOST}:0`, ...SOCKET_OPTIONS });
  endpoint.closed.catch(() => {});
  const session = await quic.connect(`127.0.0.1:${port}`, connectOptions(endpoint, world.client, DEFAULT_QUIC_OPTIONS));
  // The first packet is on its way, and the listener has had no turn to read it.
  loseRoute();
  session.onerror = () => {};
  for (const end of [session.opened, session.closed]) end.catch(() => {});
}

const CASES: { [name: string]: (world: QuicWorld) => Promise<EchoClient> } = {
  /** The listener cannot answer an unauthenticated peer. */
  async stranger(world) {
    const { port } = await world.listen();
    const client = new EchoClient(await world.dial(port));
    await client.ask(0);
    await knock(world, port);
    return client;
  },
  /** Both were dialed, and the way to one is lost. */
  async dialed(world) {
    const [kept, lost] = await Promise.all([world.listen(), world.listen({ host: LOST })]);
    const client = new EchoClient(await world.dial(kept.port));
    const cutOff = new EchoClient(await world.dial(lost.port, { host: LOST }));
    await Promise.all([client.ask(0), cutOff.ask(0)]);
    loseRoute();
    cutOff.ask(1).catch(() => {});
    return client;
  },
};

const world = await QuicWorld.create();
const client = await CASES[process.argv[2]!]!(world);
// Unlike the clock, a count of ticks leaves out the pauses of the whole machine.
let elapsedMs = 0;
setInterval(() => elapsedMs += TICK_MS, TICK_MS);
let longestMs = 0;
for (let callId = 2; elapsedMs < CALLING_MS; callId++) {
  const askedAt = elapsedMs;
  await client.ask(callId);
  longestMs = Math.max(longestMs, elapsedMs - askedAt);
}
console.log(longestMs.toFixed(0));
process.exit(0);
