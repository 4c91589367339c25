import { answerWithin, MS } from "../../base/mod.ts";
import type { FleetCore } from "./core/mod.ts";

/** Nodes that are asked before a change. In a small cluster these are all. */
const ASKED_MAX = 4;
/** A node that is cut off delays a change by no more than this. */
const REPAIR_MS_MAX = 500 * MS;
/** A node that has to be heard is waited for longer. */
const SOURCE_MS_MAX = 10 * REPAIR_MS_MAX;

/**
 * Compares records with the last writers of a service and a few other nodes. A command may follow one on another node faster
 * than gossip: without this, a rollback could miss that the last release was undone. A move has to hear its `source`, which
 * may have written its first file a moment ago. Never throws.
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
  await Promise.all([
    ask(peers.slice(0, ASKED_MAX), REPAIR_MS_MAX),
    ask(source !== undefined && isPeer(source) ? [source] : [], SOURCE_MS_MAX),
  ]);
  core.reconcileNow(service);
}
