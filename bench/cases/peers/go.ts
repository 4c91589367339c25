import {
  type Case,
  compare,
  HelloService,
  type LoadClient,
  type Measurement,
  onTwoCores,
  skipsWithout,
  takeTurns,
} from "../../harness/mod.ts";
import { QuicSides } from "../quic/sides.ts";
import { figure } from "../shm/sides.ts";
import { GoSides } from "./go_sides.ts";

const ROUNDS = { warmUps: 2, rounds: 9 };
/** About a tenth of a second each. */
const CALLS = { shm: 50_000, socket: 1_000 };
const IN_FLIGHT = 64;
const RATE_ROUND_MS = 200;

/** Cell's two transports of one machine. A process that may use one core only never polls, so shared memory is not placed. */
export const oneMachine: Case = {
  name: "peers-one-machine",
  summary: "calls over shared memory and a Unix socket, beside gRPC and NATS in Go (needs Go)",
  needsBinary: true,
  async measure(context) {
    if (skipsWithout(context, "go")) return [];
    const go = await GoSides.build(context);
    const [unplaced, placed] = [new HelloService(context), new HelloService(context, onTwoCores)];
    await Promise.all([unplaced.start(), placed.start()]);
    const shm = await unplaced.startClient("cell_client.ts", "auto");
    const uds = await placed.startClient("cell_client.ts", "uds");
    const samples = await takeTurns(ROUNDS, {
      shm: roundOf(shm, CALLS.shm),
      uds: roundOf(uds),
      grpc: roundOf(await go.grpc(onTwoCores, "unix")),
      nats: roundOf(await go.nats(onTwoCores, "tcp")),
    });
    shm.assertTransport("shm");
    uds.assertTransport("uds");
    const peers = { "grpc-go over a Unix socket": samples.grpc, "NATS with Go clients, TCP": samples.nats };
    return [...rows("shared memory", samples.shm, peers), ...rows("Unix socket", samples.uds, peers)];
  },
};

/** Every side is encrypted, and goes over the loopback interface. */
export const betweenNodes: Case = {
  name: "peers-between-nodes",
  summary: "calls between nodes, beside gRPC and NATS in Go over TLS (needs Go)",
  needsBinary: false,
  async measure(context) {
    if (skipsWithout(context, "go")) return [];
    const go = await GoSides.build(context);
    const sides = await QuicSides.start(context, onTwoCores);
    const samples = await takeTurns(ROUNDS, {
      quic: roundOf(await sides.client("calls")),
      grpc: roundOf(await go.grpc(onTwoCores, "tls")),
      nats: roundOf(await go.nats(onTwoCores, "tls")),
    });
    return rows("QUIC", samples.quic, { "grpc-go over TLS": samples.grpc, "NATS with Go clients, TLS": samples.nats });
  },
};

const FIGURES = [
  { key: "p50Micros", metric: "p50 of a call", unit: "us" },
  { key: "p99Micros", metric: "p99 of a call", unit: "us" },
  { key: "callsPerSecond", metric: `calls with ${IN_FLIGHT} in flight`, unit: "calls/s" },
] as const;

type Sample = Record<typeof FIGURES[number]["key"], number>;

function roundOf(client: LoadClient, calls = CALLS.socket): () => Promise<Sample> {
  return async () => ({
    ...await client.latency(calls),
    callsPerSecond: await client.callsPerSecond(IN_FLIGHT, RATE_ROUND_MS),
  });
}

function rows(transport: string, ours: Sample[], peers: Record<string, Sample[]>): Measurement[] {
  return FIGURES.flatMap(({ key, metric, unit }) =>
    Object.entries(peers).map(([reference, theirs]) =>
      compare(figure({ ours, reference: theirs }, (sample) => sample[key]), {
        metric: `${transport}: ${metric}`,
        unit,
        reference,
      })
    )
  );
}
