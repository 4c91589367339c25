import { type Case, compare, interleave } from "../../harness/mod.ts";
import { type GroupSide, Stores } from "./cell_and_etcd_setup.ts";

const ROUNDS = { warmUps: 1, rounds: 7 };
const OUTAGE_MS_MAX = 1_500;

/** The time without writes after a crash of the leader. */
export const failover: Case = {
  name: "consensus-failover",
  summary: "kill -9 of the leader until writes flow again, beside etcd",
  needsBinary: true,
  async measure(context) {
    const stores = await Stores.start(context);
    if (stores === undefined) return [];
    const outage = (side: GroupSide) => async () => {
      const [leader] = await stores.groups[side].pids();
      return await stores.outage(side, [leader!]);
    };
    const samples = await interleave(ROUNDS, outage("ours"), outage("etcd"));
    return [compare(samples, {
      metric: "no writes after kill -9 of the leader",
      unit: "ms",
      reference: "etcd",
      target: { valueMax: OUTAGE_MS_MAX },
    })];
  },
};
