import { type LineQuality, Wan, whyNoWan } from "../../../test/harness/mod.ts";
import {
  type Case,
  compare,
  type LoadClient,
  type Measurement,
  onTwoCores,
  takeTurns,
  type Target,
} from "../../harness/mod.ts";
import { type Kind, QuicSides } from "./process_launcher.ts";

const IN_FLIGHT = 512;
/** The chosen transport may be a tenth slower than the other one. */
const AS_FAST: Target = { ratioMax: 1.1 };

/** How much is measured: a path with delay has time for less. */
interface Plan {
  readonly rounds: number;
  /** The client that makes small calls, and their number in a round. */
  readonly small: Kind;
  readonly calls: number;
  readonly rateMs: number;
  /** Echoes of a MiB in a round. */
  readonly echoes: number;
}

const LOOPBACK: Plan = { rounds: 9, small: "calls", calls: 2_000, rateMs: 200, echoes: 5 };
const DELAYED: Plan = { rounds: 7, small: "callers", calls: 800, rateMs: 400, echoes: 1 };
const BITS_PER_SECOND = 100e6;

const loopback: Case = {
  name: "quic-tls-loopback",
  summary: "TLS over TCP beside QUIC on loopback: p50, p99, calls a second, and echoes of a MiB",
  needsBinary: false,
  async measure(context) {
    return await measureBoth(await QuicSides.start(context, onTwoCores), LOOPBACK, "tls");
  },
};

/** `chosen` is the transport that two nodes take on such a path. */
function behindDelay(name: string, rttMs: number, loss: number, chosen: "quic" | "tls"): Case {
  const quality: LineQuality = { loss, bitsPerSecond: BITS_PER_SECOND };
  return {
    name: `quic-tls-${name}`,
    summary: `the same at 100 Mbit/s, with a round trip of ${rttMs} ms and ${loss * 100} % lost (needs root)`,
    needsBinary: false,
    async measure(context) {
      const why = whyNoWan();
      if (why !== undefined) {
        context.progress(`skipped: ${why}`);
        return [];
      }
      await using wan = await Wan.start([[0, rttMs], [rttMs, 0]], quality);
      const onSites = (command: string[], role: string) => wan.on(role === "server" ? 0 : 1, command);
      return await measureBoth(await QuicSides.start(context, onSites, wan.hosts[0]!.address), DELAYED, chosen);
    },
  };
}

/** The rows of the transport that nodes choose, beside the other one. */
async function measureBoth(sides: QuicSides, plan: Plan, chosen: "quic" | "tls"): Promise<Measurement[]> {
  const other = chosen === "tls" ? "quic" : "tls";
  const turns = async <Sample>(kind: Kind, sample: (client: LoadClient) => Promise<Sample>) => {
    const [ours, reference] = await Promise.all([sides.client(kind, chosen), sides.client(kind, other)]);
    const samples = await takeTurns({ warmUps: Math.ceil(plan.rounds / 3), rounds: plan.rounds }, {
      ours: () => sample(ours),
      reference: () => sample(reference),
    });
    await Promise.all([ours.program.stop(), reference.program.stop()]);
    return (metric: string, unit: string, figure: (sample: Sample) => number, target?: Target): Measurement =>
      compare({ ours: samples.ours.map(figure), reference: samples.reference.map(figure) }, {
        metric: `${metric}, ${chosen.toUpperCase()}`,
        unit,
        reference: `the same over ${other.toUpperCase()}`,
        ...target && { target },
      });
  };
  const small = await turns(plan.small, (client) => client.latency(plan.calls));
  const rate = await turns("calls", (client) => client.callsPerSecond(IN_FLIGHT, plan.rateMs));
  const large = await turns("large", (client) => client.latency(plan.echoes));
  return [
    small("p50 of a call", "us", ({ p50Micros }) => p50Micros, AS_FAST),
    small("p99 of a call", "us", ({ p99Micros }) => p99Micros),
    rate(`calls answered with ${IN_FLIGHT} in flight`, "calls/s", (perSecond) => perSecond),
    large("p50 of a MiB there and back", "ms", ({ p50Micros }) => p50Micros / 1000),
  ];
}

/** The paths of `docs/internals/benchmarks/network.md`. */
export const BESIDE_TLS: readonly Case[] = [
  loopback,
  behindDelay("near-clean", 2, 0, "tls"),
  behindDelay("near-lossy", 2, 0.01, "quic"),
  behindDelay("far-clean", 20, 0, "quic"),
  behindDelay("far-lossy", 20, 0.002, "quic"),
];
