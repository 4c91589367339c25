/**
 * A process that changes a state without a pause: `bun writer_process.ts PATH`. Every round moves all services together from one
 * consistent state to the next, and then says on its standard output which round is durable.
 */
import { writeSync } from "node:fs";
import { StateStore } from "../mod.ts";
import { RELEASE, SETTINGS } from "./sample_state.ts";

const [path = ""] = process.argv.slice(2);
const store = StateStore.open(path);
const NAMES = ["a", "b", "c"];

const first = store.service("a")?.replicas ?? 0;
for (let round = first + 1; round < 1_000_000; round++) {
  const env = { ROUND: String(round), FILLER: "x".repeat(round * 997 % 20_000) };
  const release = { ...RELEASE, env };
  store.atomically(() => {
    for (const name of NAMES) {
      if (store.service(name) === undefined) store.create(name, { ...SETTINGS, replicas: 0 }, release);
      store.configure(name, { replicas: round });
      store.promote(name, store.addCandidate(name, { ...release, parallel: false, observeMs: round }));
    }
  });
  // A stream would keep the line in memory while the reader lags.
  writeSync(1, `${round}\n`);
}
