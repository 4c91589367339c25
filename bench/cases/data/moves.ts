import { lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { MIB, MINUTE, orElse, SECOND } from "../../../lib/base/mod.ts";
import { processesOf } from "../../../test/harness/mod.ts";
import type { Case, ClusterHome, LoadClient, Measurement } from "../../harness/mod.ts";
import { until } from "../consensus/mod.ts";
import { readOwnCosts } from "../read_process_costs.ts";
import { DataCluster, NORMAL, rowsSource, startCaller } from "./data_cluster.ts";

const SETTLE_MS = 10 * SECOND;
const REST_MS = 20 * SECOND;
const COPY_MEGABYTES = 1000;
const COPY_MS_MAX = 10 * MINUTE;

/** Rest, a planned move, and the death of the owner. */
export const outages: Case = {
  name: "data-outages",
  summary: "a service with three copies: files written at rest, and the wait for a move and for a failover",
  needsBinary: true,
  async measure(context) {
    const cluster = await DataCluster.start(context, 3);
    const first = await cluster.deploy("rows", rowsSource(NORMAL));
    const [second, third] = cluster.homes.filter((home) => home !== first) as [ClusterHome, ClusterHome];
    const caller = await startCaller(third, "rows");
    let members = "";
    await until("three members of the store", async () => {
      members = await third.cell("consensus", "members").catch(String);
      return members.match(/\b(leader|voter)\b/g)?.[2];
    }).catch((error) => Promise.reject(new Error(`${error.message}, found:\n${members}`)));

    // A node saves its network coordinate a minute after its start, and then twice an hour at most.
    await Bun.sleep(MINUTE + SETTLE_MS + REST_MS);
    const written = cluster.homes.flatMap(({ home }) => writtenSince(home, Date.now() - REST_MS));
    for (const path of written) context.progress(`written at rest: ${path}`);

    const moveMs = await longestCallMs(caller, async () => {
      await third.cell("move", "rows", cluster.names.get(first)!, cluster.names.get(second)!);
      await until("the move", async () => await cluster.ownerInSync("rows") === second || undefined);
    });

    for (const pid of processesOf(second.home)) orElse(() => process.kill(pid, "SIGKILL"), true);
    const killedMs = performance.now();
    await until("an answer", () => third.cell("call", "rows", "greet", "name=x").catch(() => undefined));
    return [
      bounded("files written in 20 s at rest", "files", written.length, 0),
      bounded("longest call during a move", "ms", moveMs, SECOND),
      bounded("no answers after the owner's death", "s", (performance.now() - killedMs) / SECOND, 20),
    ];
  },
};

/** A third node joins while a caller writes. */
export const newCopy: Case = {
  name: "data-new-copy",
  summary: "a new copy of 1 GB: the longest write meanwhile, and the growth of the processes",
  needsBinary: true,
  async measure(context) {
    const cluster = await DataCluster.start(context, 2);
    const owner = await cluster.deploy("rows", rowsSource(NORMAL));
    for (let done = 0; done < COPY_MEGABYTES; done += 10) await owner.cell("call", "rows", "fill", "10");
    const caller = await startCaller(owner, "rows");
    await Bun.sleep(SETTLE_MS);
    const usualMs = await longestCallMs(caller, () => Bun.sleep(SETTLE_MS));
    const firstBytes = new Map<number, number>();
    let growthBytes = 0;
    const sample = (): void => {
      for (const pid of cluster.homes.flatMap(({ home }) => processesOf(home))) {
        const bytes = orElse(() => readOwnCosts(pid).privateBytes, 0) || 0;
        if (!firstBytes.has(pid)) firstBytes.set(pid, bytes);
        growthBytes = Math.max(growthBytes, bytes - firstBytes.get(pid)!);
      }
    };
    const startMs = performance.now();
    const value = await longestCallMs(caller, async () => {
      sample();
      await cluster.addNode();
      for (sample(); await cluster.ownerInSync("rows") === undefined; sample()) {
        if (performance.now() - startMs > COPY_MS_MAX) throw new Error("the new copy did not get in sync");
        await Bun.sleep(SECOND / 4);
      }
    });
    context.progress(`the copy took ${Math.round((performance.now() - startMs) / SECOND)} s`);
    return [
      { metric: "longest write during the copy", unit: "ms", value, reference: "before it", referenceValue: usualMs },
      bounded("largest growth of a process", "MiB", growthBytes / MIB, 100),
    ];
  },
};

/** Returns the time of the longest call during `work`. Throws if a call fails. */
export async function longestCallMs(caller: LoadClient, work: () => Promise<void>): Promise<number> {
  let isDone = false;
  let micros = 0;
  const call = async (): Promise<void> => {
    while (!isDone) micros = Math.max(micros, ...await caller.timeEach(20, 5));
  };
  await Promise.all([call(), work().finally(() => isDone = true)]);
  return micros / 1000;
}

function writtenSince(home: string, sinceMs: number): string[] {
  return readdirSync(home, { recursive: true, encoding: "utf8" })
    .filter((path) => orElse(() => lstatSync(join(home, path)).mtimeMs, 0) > sinceMs);
}

function bounded(metric: string, unit: string, value: number, valueMax: number): Measurement {
  return { metric, unit, value, reference: "the target", referenceValue: valueMax, target: { valueMax } };
}
