import { open } from "node:fs/promises";
import { join } from "node:path";
import { holdsWithin, MINUTE, SECOND } from "../../../lib/base/mod.ts";
import { LockRegister } from "../../../lib/host/sys/mod.ts";
import { killHomeProcesses } from "../../../test/harness/mod.ts";
import type { Case, ClusterHome, Measurement } from "../../harness/mod.ts";
import { until } from "../consensus/mod.ts";
import { DataCluster, NORMAL, rowsSource, startCaller } from "./data_cluster.ts";
import { longestCallMs } from "./moves.ts";
import { plantFiles } from "./planted_files.ts";

const READ_MS_MAX = 10 * MINUTE;

/** A move and a failover of a service that writes in each call, before and after it has got many files. */
export const MANY_FILES_CASES: readonly Case[] = [manyFiles(20_000, 1), manyFiles(200_000, 5)];

function manyFiles(files: number, moreSecondsMax: number): Case {
  const row = (metric: string, ms: number, emptyMs: number): Measurement => ({
    metric,
    unit: "s",
    value: ms / SECOND,
    reference: "without the files",
    referenceValue: emptyMs / SECOND,
    target: { valueMax: Math.round(emptyMs) / SECOND + moreSecondsMax },
  });
  return {
    name: `data-files-${files}`,
    summary: `the pause of a move and the time to fail over with ${files} files of 500 bytes, on three nodes`,
    needsBinary: true,
    async measure(context) {
      const cluster = await DataCluster.start(context, 3);
      await cluster.deploy("rows", rowsSource(NORMAL));
      const empty = await measureOutages(cluster);
      await empty.killed.cell("up");
      await cluster.untilInSync("rows");
      context.progress("writing the files");
      await Promise.all(cluster.homes.map(({ home }) => killHomeProcesses(home)));
      await Promise.all(cluster.homes.map(({ home }) => plantFiles(home, "rows", files)));
      context.progress("the nodes read the files");
      await Promise.all(cluster.homes.map((home) => home.cell("up")));
      await holdsWithin(READ_MS_MAX, async () => await cluster.ownerInSync("rows") !== undefined, {
        intervalMs: 2 * SECOND,
      });
      context.progress("a move and a failover");
      const full = await measureOutages(cluster);
      return [
        row("longest call during a move", full.moveMs, empty.moveMs),
        row("no answers after the owner's death", full.failoverMs, empty.failoverMs),
      ];
    },
  };
}

async function measureOutages(
  cluster: DataCluster,
): Promise<{ moveMs: number; failoverMs: number; killed: ClusterHome }> {
  const first = await cluster.untilInSync("rows");
  const [second, third] = cluster.homes.filter((home) => home !== first) as [ClusterHome, ClusterHome];
  await untilThreeMembers(third);
  const moveMs = await longestCallMs(await startCaller(third, "rows"), async () => {
    await third.cell("move", "rows", cluster.names.get(first)!, cluster.names.get(second)!);
    await until("the move", async () => await cluster.ownerInSync("rows") === second || undefined);
  });
  return { moveMs, failoverMs: await failoverMs(second, third), killed: second };
}

/** Kills the owner of the service "rows", and returns the time until another node gets an answer. */
export async function failoverMs(owner: ClusterHome, caller: ClusterHome): Promise<number> {
  await untilThreeMembers(caller);
  // Each failover waits for a whole lease, so that they can be compared.
  await untilRenewed(owner);
  const killedMs = performance.now();
  await killHomeProcesses(owner.home);
  await until("an answer", () => caller.cell("call", "rows", "greet", "name=x").catch(() => undefined));
  return performance.now() - killedMs;
}

async function untilThreeMembers(home: ClusterHome): Promise<void> {
  await until("three members of the store", async () => {
    return (await home.cell("consensus", "members").catch(String)).match(/\b(leader|voter)\b/g)?.[2];
  });
}

/** Waits for a new deadline in the service's `PermitFile`. */
async function untilRenewed({ home }: ClusterHome): Promise<void> {
  await using permit = await open(join(home, "run", "rows.permit"));
  const deadline = new LockRegister(permit.fd, 0, "writer");
  const before = deadline.read();
  await until("a renewal of the lease", () => Promise.resolve(deadline.read() > before || undefined));
}
