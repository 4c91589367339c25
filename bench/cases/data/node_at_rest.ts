import { readFileSync } from "node:fs";
import { HOUR, MIB, MINUTE, SECOND } from "../../../lib/base/mod.ts";
import { processesOf } from "../../../test/harness/mod.ts";
import type { Case, Measurement, Target } from "../../harness/mod.ts";
import { EtcdGroup } from "../consensus/mod.ts";
import { contextSwitchesSince, cpuClockOf, readOwnCosts } from "../read_process_costs.ts";
import { pidOf, startFullNode } from "./full_node.ts";

/** The runtime goes on compiling the periodic jobs for much longer, but most of that work is done by then. */
const SETTLE_MS = 5 * MINUTE;
const REST_MS = 2 * MINUTE;

const METRICS = {
  cpu: { name: "CPU", unit: "% of a core" },
  switches: { name: "context switches", unit: "1/s" },
  memory: { name: "private memory", unit: "MiB" },
  written: { name: "written to disk", unit: "KB/h" },
} as const;

type Usage = Record<keyof typeof METRICS, number>;

/** All processes are measured over the same two minutes, so the noise of the machine meets them alike. */
export const nodeAtRest: Case = {
  name: "rest",
  summary: "an idle node of three with the store, a public gateway and two leases: CPU, memory and writes",
  needsBinary: true,
  async measure(context) {
    const etcd = await EtcdGroup.start(context);
    const full = await startFullNode(context);
    const { node, other } = full;
    context.progress(`resting for ${(SETTLE_MS + REST_MS) / MINUTE} minutes`);
    await Bun.sleep(SETTLE_MS);
    await full.takeLeadership();
    const own = await Promise.all([node.agentPid(), pidOf(node, "consensus"), pidOf(node, "gateway")]);
    const otherPid = await pidOf(other, "consensus");
    const etcdPids = await etcd.pids();
    const [agent, leader, gateway, together, all, follower, etcdLeader, etcdFollower] = await Promise.all([
      usageOf(own[0]),
      usageOf(own[1]),
      usageOf(own[2]),
      usageOf(...own),
      usageOf(...processesOf(node.home)),
      usageOf(otherPid),
      usageOf(etcdPids[0]),
      usageOf(etcdPids[1]),
    ]);
    const row = (key: keyof Usage, who: string, usage: Usage, target?: Target): Measurement => ({
      metric: `${METRICS[key].name}, ${who}`,
      unit: METRICS[key].unit,
      value: usage[key],
      reference: usage === follower ? "a follower of etcd" : "etcd's leader",
      referenceValue: (usage === follower ? etcdFollower : etcdLeader)[key],
      ...target && { target },
    });
    const rows = (key: keyof Usage, ofTogether?: Target, ofMember?: Target): Measurement[] => [
      row(key, "agent", agent),
      row(key, "the store's leader", leader, ofMember),
      row(key, "gateway", gateway),
      row(key, "these three", together, ofTogether),
      row(key, "a follower", follower, ofMember),
    ];
    return [
      ...rows("cpu", { valueMax: 1.5 }, { ratioMax: 1 }),
      ...rows("switches"),
      ...rows("memory", { valueMax: 75 }),
      row("written", "all processes of the node", all, { valueMax: 100 }),
    ];
  },
};

/** The sum of what these processes use in the next `REST_MS`. */
async function usageOf(...pids: (number | undefined)[]): Promise<Usage> {
  const starts = pids.map((pid) => {
    if (pid === undefined) throw new Error("a process has ended while the node was at rest");
    const clock = cpuClockOf(pid);
    return { pid, clock, cpuMs: clock(), costs: readOwnCosts(pid), bytes: writtenBytes(pid) };
  });
  await Bun.sleep(REST_MS);
  const usage = { cpu: 0, switches: 0, memory: 0, written: 0 };
  for (const { pid, clock, cpuMs, costs, bytes } of starts) {
    const now = readOwnCosts(pid);
    usage.cpu += 100 * (clock() - cpuMs) / REST_MS;
    usage.switches += contextSwitchesSince(costs, now) * SECOND / REST_MS;
    usage.memory += now.privateBytes / MIB;
    usage.written += (writtenBytes(pid) - bytes) / 1000 * HOUR / REST_MS;
  }
  return usage;
}

/** Counts the pages that a process has made dirty. Files on a tmpfs do not count. */
function writtenBytes(pid: number): number {
  return Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, "utf8"))![1]);
}
