import { nameList } from "../../base/mod.ts";
import { dataSettings, runsOn } from "../../package/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { type NodeMachine, nodeMachines, sizeOf } from "../packages/mod.ts";
import type { Draft } from "./draft.ts";

/** Warns of each database server whose files could fail over to a machine that reads them differently. */
export async function checkMixedMachines(context: Context, { scope, target, packages, options }: Draft): Promise<void> {
  for (const { service, config, foundImage } of packages) {
    const data = dataSettings(config);
    if (!data?.openFiles || data.copies === 1) continue;
    const { where } = sizeOf(options, config.cluster, scope !== undefined);
    const machines = (await nodeMachines(context.agent, { service, target, where }, {})).filter((machine) =>
      machine.source === "node" && (foundImage === undefined || runsOn(machine.platform, foundImage.pinned.platforms))
    );
    const text = mixedMachinesWarning(machines, foundImage !== undefined);
    if (text !== undefined) report(context, "mixed-machines", service, `${service}: ${text}`);
  }
}

/** Returns the warning if the processors differ, or the C libraries. An image brings its own C library. */
export function mixedMachinesWarning(machines: readonly NodeMachine[], hasImage: boolean): string | undefined {
  const kinds = Map.groupBy(machines.filter(({ platform }) => platform.startsWith("linux-")), ({ platform, glibc }) => {
    const [, arch, libc] = platform.split("-");
    return hasImage ? arch : `${arch} with ${libc} ${glibc ?? ""}`.trim();
  });
  if (kinds.size < 2) return undefined;
  const list = [...kinds].map(([kind, group]) => `${kind} on ${nameList(group.flatMap(({ nodes }) => nodes))}`);
  return `its files can fail over between different machines (${list.join("; ")}). Some indexes of a database depend ` +
    "on the processor or the C library, and then miss rows. Rebuild them after such a failover (PostgreSQL: reindexdb " +
    "--all), or choose equal nodes with [cell.cluster] where";
}
