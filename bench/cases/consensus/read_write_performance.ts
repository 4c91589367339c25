import { type Case, compare, type Measurement, takeTurns, type Target } from "../../harness/mod.ts";
import type { LoadAnswer, LoadRequest } from "../../load/store/stdin_protocol.ts";
import { Stores } from "./cell_and_etcd_setup.ts";

const ROUNDS = { warmUps: 1, rounds: 7 };
const ROUND_MS = 700;
const CLIENTS = [1, 64, 512];
const ETCD = "etcd, called by grpc-js";

type Answers = Readonly<Record<"ours" | "etcd", LoadAnswer[]>>;

/** The throughput and latency that clients get of three members. */
export const calls: Case = {
  name: "consensus-calls",
  summary: "writes and linearizable reads of 100 bytes, three members each, beside etcd and the disk's own sync",
  needsBinary: true,
  async measure(context) {
    const stores = await Stores.start(context);
    if (stores === undefined) return [];
    const measurements: Measurement[] = [];
    for (const action of ["write", "read"] as const) {
      for (const clients of CLIENTS) {
        context.progress(`${clients} ${clients === 1 ? "client that calls" : "clients that call"} "${action}"`);
        const request: LoadRequest = { action, clients, durationMs: ROUND_MS };
        const ask = (side: "ours" | "etcd") => () => stores.load(side, request);
        measurements.push(...figures(request, await takeTurns(ROUNDS, { ours: ask("ours"), etcd: ask("etcd") })));
      }
    }
    return [...measurements, await besideFloor(stores)];
  },
};

function figures({ action, clients }: LoadRequest, answers: Answers): Measurement[] {
  const load = `${clients} ${clients === 1 ? "client" : "clients"}`;
  const of = (figure: keyof LoadAnswer, name: string, unit: string, target?: Target): Measurement => {
    const samples = { ours: answers.ours.map((one) => one[figure]), reference: answers.etcd.map((one) => one[figure]) };
    return compare(samples, { metric: `${name}, ${load}`, unit, reference: ETCD, ...(target && { target }) });
  };
  return [
    of("callsPerSecond", `${action}s`, `${action}s/s`, { ratioMin: 1 }),
    of("p50Ms", `p50 of a ${action}`, "ms"),
    of("p99Ms", `p99 of a ${action}`, "ms", action === "write" ? { ratioMax: 1 } : undefined),
  ];
}

async function besideFloor(stores: Stores): Promise<Measurement> {
  const request: LoadRequest = { action: "write", clients: 1, durationMs: ROUND_MS };
  const ask = (side: "ours" | "floor") => async () => (await stores.load(side, request)).p50Ms;
  const { ours, floor } = await takeTurns(ROUNDS, { ours: ask("ours"), floor: ask("floor") });
  const about = { metric: "p50 of a write, 1 client", unit: "ms", reference: "100 bytes written and synced" };
  return compare({ ours, reference: floor }, about);
}
