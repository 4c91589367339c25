import { type Case, compare, interleave } from "../../harness/mod.ts";
import { type GroupSide, Stores } from "./cell_and_etcd_setup.ts";

const ROUNDS = { warmUps: 0, rounds: 7 };
const KEYS = 1_000_000;
const RESTART_MS_MAX = 5_000;

/** Everything ends at once, as when a machine loses its power. */
export const restart: Case = {
  name: "consensus-restart",
  summary: `kill -9 of all three members with ${KEYS} keys until writes flow again, beside etcd`,
  needsBinary: true,
  async measure(context) {
    const stores = await Stores.start(context);
    if (stores === undefined) return [];
    for (const side of ["ours", "etcd"] as const) {
      context.progress(`writing ${KEYS} keys of 100 bytes: ${side}`);
      await stores.fill(side, KEYS);
    }
    const outage = (side: GroupSide) => async () => await stores.outage(side, await stores.groups[side].pids());
    const samples = await interleave(ROUNDS, outage("ours"), outage("etcd"));
    return [compare(samples, {
      metric: `three members with ${KEYS} keys of 100 bytes`,
      unit: "ms",
      reference: "etcd",
      target: { valueMax: RESTART_MS_MAX },
    })];
  },
};
