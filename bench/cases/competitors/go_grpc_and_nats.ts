import {
  anywhere,
  type Case,
  compare,
  HelloService,
  type LoadClient,
  type Measurement,
  onOneCore,
  onTwoCores,
  type Placement,
  skipsWithout,
  takeTurns,
} from "../../harness/mod.ts";
import { QuicSides } from "../quic/process_launcher.ts";
import { figure } from "../shm/shm_and_socket_setup.ts";
import { GoSides } from "./go_process_launcher.ts";

const ROUNDS = { warmUps: 2, rounds: 9 };
/** About a tenth of a second each. */
const CALLS = { shm: 50_000, socket: 1_000 };
const IN_FLIGHT = 64;
const RATE_ROUND_MS = 200;
/** Single calls are too few to have their code compiled. */
const WARM_UP_MS = 500;

/** Cell's two transports of one machine. A process that may use one core only never polls, so shared memory is not placed. */
export const oneMachine: Case = {
  name: "peers-one-machine",
  summary: "calls over shared memory and a Unix socket, beside gRPC and NATS in Go (needs Go)",
  needsBinary: true,
  async measure(context) {
    if (skipsWithout(context, "go")) return [];
    const go = await GoSides.build(context);
    const cell = async (placement: Placement, transport: "auto" | "uds"): Promise<LoadClient> => {
      const service = new HelloService(context, placement);
      await service.start();
      return await service.startClient("cell_client.ts", transport);
    };
    const shm = await cell(anywhere, "auto");
    const samples = await takeTurns(ROUNDS, {
      shm: roundOf(shm, shm, CALLS.shm),
      uds: await bestPlaced((placement) => cell(placement, "uds")),
      grpc: await bestPlaced((placement) => go.grpc(placement, "unix")),
      nats: await bestPlaced((placement) => go.nats(placement, "tcp")),
    });
    shm.assertTransport("shm");
    const peers = { "grpc-go over a Unix socket": samples.grpc, "NATS with Go clients, TCP": samples.nats };
    return [...rows("shared memory", samples.shm, peers), ...rows("Unix socket", samples.uds, peers)];
  },
};

/** Every side is encrypted, and goes over the loopback interface. Two machines share no core. */
export const betweenNodes: Case = {
  name: "peers-between-nodes",
  summary: "calls between nodes, beside gRPC and NATS in Go over TLS (needs Go)",
  needsBinary: false,
  async measure(context) {
    if (skipsWithout(context, "go")) return [];
    const go = await GoSides.build(context);
    const sides = await QuicSides.start(context, onTwoCores);
    const samples = await takeTurns(ROUNDS, {
      tls: roundOf(await sides.client("calls", "tls")),
      quic: roundOf(await sides.client("calls", "quic")),
      grpc: roundOf(await go.grpc(onTwoCores, "tls")),
      nats: roundOf(await go.nats(onTwoCores, "tls")),
    });
    const peers = { "grpc-go over TLS": samples.grpc, "NATS with Go clients, TLS": samples.nats };
    return [...rows("TLS", samples.tls, peers), ...rows("QUIC", samples.quic, peers)];
  },
};

const FIGURES = [
  { key: "p50Micros", metric: "p50 of a call", unit: "us" },
  { key: "p99Micros", metric: "p99 of a call", unit: "us" },
  { key: "callsPerSecond", metric: `calls with ${IN_FLIGHT} in flight`, unit: "calls/s" },
] as const;

type Sample = Record<typeof FIGURES[number]["key"], number>;

/** Over sockets a single call is fastest when all processes share a core, and the rate is highest on two cores. */
async function bestPlaced(start: (placement: Placement) => Promise<LoadClient>): Promise<() => Promise<Sample>> {
  const forLatency = await start(onOneCore);
  const forRate = await start(onTwoCores);
  await forLatency.callsPerSecond(IN_FLIGHT, WARM_UP_MS);
  return roundOf(forLatency, forRate);
}

function roundOf(forLatency: LoadClient, forRate = forLatency, calls = CALLS.socket): () => Promise<Sample> {
  return async () => ({
    ...await forLatency.latency(calls),
    callsPerSecond: await forRate.callsPerSecond(IN_FLIGHT, RATE_ROUND_MS),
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
