import { answerWithin, MS, pathTimeoutMs } from "../base/mod.ts";
import type { FleetCore } from "./core/mod.ts";

/** The maximum number of nodes asked for their records before a change. In a small cluster, that is all nodes. */
const ASKED_MAX = 4;
/**
 * The timeout for syncing records with other nodes before a change, so that an unreachable or far node delays it only briefly.
 */
const REPAIR_MS_MAX = 500 * MS;
/** The longer timeout for the `source` node, whose records the change depends on. */
const SOURCE_MS_MAX = 10 * REPAIR_MS_MAX;

/**
 * Syncs records with a service's last writers and a few other nodes. A command can follow a command on another node
 * faster than gossip spreads; without this, a rollback could miss that the last release was undone. A move also syncs
 * with its `source` node, which may have just written its first file. Never throws.
 */
export async function readRepair(core: FleetCore, service: string, source?: string): Promise<void> {
  const isPeer = (id: string): boolean => {
    const node = core.membership.get(id);
    return id !== core.self.id && node?.isLive === true && node.spec !== undefined;
  };
  const ask = (nodes: readonly string[], withinMs: number) => {
    const exchanges = nodes.map((node) => new Promise<void>((done) => core.spreader.exchangeWith(node, service, done)));
    return answerWithin(Promise.all(exchanges), withinMs);
  };
  const authors = core.plan(service)?.authors.map(({ id }) => id) ?? [];
  const peers = [...new Set([...authors, ...core.membership.keys()])].filter((id) => id !== source && isPeer(id));
  const sourceMs = pathTimeoutMs(SOURCE_MS_MAX, "conversation", core.membership.get(source ?? "")?.slowRttMs);
  await Promise.all([
    ask(peers.slice(0, ASKED_MAX), REPAIR_MS_MAX),
    ask(source !== undefined && isPeer(source) ? [source] : [], sourceMs),
  ]);
  core.reconcileNow(service);
}
