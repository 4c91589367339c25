import { SECOND } from "../../../lib/base/mod.ts";
import {
  type Case,
  compare,
  interleave,
  type LoadClient,
  type Measurement,
  median,
  takeTurns,
} from "../../harness/mod.ts";
import { connectEtcd } from "../../load/store/connections.ts";
import { EtcdGroup } from "../consensus/mod.ts";
import { DataCluster, FULL, NORMAL, rowsSource, startCaller } from "./data_cluster.ts";
import { startWorkerd } from "./workerd.ts";

const ROUNDS = { warmUps: 2, rounds: 7 };
const WRITES = 200;
const READS = 20_000;
const READ_EXTRA_MICROS_MAX = 3;

type Writers = Readonly<Record<"normal" | "defaults", LoadClient>>;

/** Calls from the owner's node. */
export const calls: Case = {
  name: "data-calls",
  summary: "calls of a service with three copies, beside etcd, a Durable Object and the service alone",
  needsBinary: true,
  async measure(context) {
    const cluster = await DataCluster.start(context, 3);
    const start = async (name: string, source: string, hasCopies = true): Promise<LoadClient> =>
      await startCaller(await cluster.deploy(name, source, hasCopies), name);
    const writers = {
      normal: await start("normal", rowsSource(NORMAL)),
      defaults: await start("defaults", rowsSource("")),
    };
    const alone = await start("alone", rowsSource(FULL), false);
    const port = await startWorkerd(context, 1);
    // workerd closes idle connections, so each round has a new client.
    const workerd = (): Promise<LoadClient> => startCaller(cluster.homes[0]!, port, "http_client.ts");
    const reading = rowsSource(NORMAL, false);
    return [
      await readCost(await start("gated", reading), await start("plain", reading, false)),
      ...await rates(writers, alone, workerd),
      ...await latencies(writers, await EtcdGroup.start(context)),
    ];
  },
};

async function readCost(gated: LoadClient, plain: LoadClient): Promise<Measurement> {
  const p50 = (client: LoadClient) => async () => (await client.latency(READS)).p50Micros;
  const samples = await interleave(ROUNDS, p50(gated), p50(plain));
  const target = { valueMax: median(samples.reference) + READ_EXTRA_MICROS_MAX };
  return compare(samples, { metric: "p50 of a call that writes nothing", unit: "us", reference: "no copies", target });
}

async function rates(
  { normal, defaults }: Writers,
  alone: LoadClient,
  workerd: () => Promise<LoadClient>,
): Promise<Measurement[]> {
  const rate = (client: LoadClient) => () => client.callsPerSecond(64, SECOND);
  const got = await takeTurns(ROUNDS, {
    normal: rate(normal),
    defaults: rate(defaults),
    alone: rate(alone),
    workerd: async () => await rate(await workerd())(),
  });
  const about = { metric: "64 callers, NORMAL", unit: "writes/s", reference: "no copies, FULL" };
  return [
    compare({ ours: got.normal, reference: got.workerd }, {
      ...about,
      reference: "a Durable Object",
      target: { ratioMin: 2 },
    }),
    compare({ ours: got.normal, reference: got.alone }, { ...about, target: { ratioMin: 1 } }),
    compare({ ours: got.defaults, reference: got.alone }, { ...about, metric: "64 callers, defaults" }),
    compare({ ours: got.defaults, reference: got.normal }, {
      ...about,
      metric: "64 callers, defaults",
      reference: "NORMAL",
      target: { ratioMin: 0.5 },
    }),
  ];
}

async function latencies({ normal, defaults }: Writers, group: EtcdGroup): Promise<Measurement[]> {
  const connection = await connectEtcd(group.endpoints);
  const etcd = async (): Promise<number> => {
    const times: number[] = [];
    while (times.length < WRITES) {
      const startMs = performance.now();
      await connection.write(`row-${times.length}`, new Uint8Array(100));
      times.push(performance.now() - startMs);
    }
    return median(times);
  };
  const p50 = (client: LoadClient) => async () => (await client.latency(WRITES)).p50Micros / 1000;
  const got = await takeTurns(ROUNDS, { NORMAL: p50(normal), defaults: p50(defaults), etcd });
  await connection.close();
  const about = { unit: "ms", reference: "etcd, three members", target: { ratioMax: 1.5 } };
  return (["NORMAL", "defaults"] as const).map((mode) =>
    compare({ ours: got[mode], reference: got.etcd }, { ...about, metric: `p50 of a write, 1 caller, ${mode}` })
  );
}
