import { availableParallelism } from "node:os";
import { holdsWithin, mapConcurrent, MINUTE, MS } from "../../lib/base/mod.ts";
import type { FleetStatus } from "../../lib/service/agent_api/mod.ts";
import { TestCluster } from "./cluster.ts";
import type { Lan } from "./emulated_lan.ts";
import { BINARY } from "./isolated_machine.ts";

/** More agents that start at once would take the processor from the members, which would then suspect each other. */
const JOINING_MAX = 2;
/** With more agents on each core, their turns take longer than the probes of a LAN wait. They then get the preset "wan". */
const LAN_AGENTS_PER_CORE_MAX = 25;
/** An answer about the cluster costs an agent more with each node, while its share of the processor shrinks. */
const POLL_MS_PER_NODE = 20 * MS;
const WAIT_MS_MAX = 10 * MINUTE;

/** Like `until`, at a pace that leaves the agents of a cluster of `nodes` the time for their work. */
export async function untilOnLan(nodes: number, condition: () => Promise<boolean>, what: () => string): Promise<void> {
  const holds = await holdsWithin(WAIT_MS_MAX, condition, { intervalMs: nodes * POLL_MS_PER_NODE });
  if (!holds) throw new Error(`waited ${WAIT_MS_MAX} ms for ${what()}`);
}

/** Starts a node on each host of a LAN, however many those are. Resolves when each node knows the labels of all. */
export async function startLanCluster(lan: Lan, binary: string = BINARY): Promise<TestCluster> {
  const network = lan.hosts.length / availableParallelism() > LAN_AGENTS_PER_CORE_MAX ? ['preset = "wan"'] : [];
  const cluster = TestCluster.ofHomes(Object.fromEntries(
    lan.hosts.map((host, index) => [`node-${index + 1}`, { host, network, command: host.command.with(-1, binary) }]),
  ));
  await using starting = new AsyncDisposableStack();
  const { nodes } = starting.use(cluster);
  await nodes[0]!.up();
  await mapConcurrent(nodes.slice(1), JOINING_MAX, async (node) => {
    await node.up();
    const { token } = await nodes[0]!.ask<{ token: string }>("createToken", { uses: 1 });
    await node.ask("join", token);
  });
  for (const node of nodes) {
    const knowsAll = async (): Promise<boolean> =>
      (await node.ask<FleetStatus>("fleet")).nodes.filter(({ canKeep }) => canKeep).length === nodes.length;
    await untilOnLan(nodes.length, knowsAll, () => `${node.name} to know all nodes`);
  }
  starting.move();
  return cluster;
}
