import { answerWithin, MS } from "../base/mod.ts";
import { type FleetCore, RecordExchange } from "./core/mod.ts";

/** Nodes that are asked before a change. In a small cluster these are all. */
const ASKED_MAX = 4;
/** A node that is cut off delays a change by no more than this. */
const CATCH_UP_MS_MAX = 500 * MS;

/**
 * Compares records with the last writers of a service and a few other nodes. A command may follow one on another node faster
 * than gossip: without this, a rollback could miss that the last release was undone. Never throws.
 */
export async function catchUp(
  core: FleetCore,
  service: string,
  ask: (node: string, request: Uint8Array) => Promise<Uint8Array | undefined>,
): Promise<void> {
  const authors = core.plan(service)?.authors.map(({ id }) => id) ?? [];
  const peers = [...new Set([...authors, ...core.roster.keys()])].filter((id) => {
    const node = core.roster.get(id);
    return id !== core.self.id && node?.isLive === true && node.offer !== undefined;
  });
  const exchangeWith = async (node: string): Promise<void> => {
    const exchange = new RecordExchange(
      core.records,
      (batch) => batch.forEach((one) => core.spreader.onBroadcast(one)),
    );
    for (let request: Uint8Array | undefined = exchange.begin(); request !== undefined;) {
      const answer = await ask(node, request);
      request = answer && exchange.next(answer);
    }
  };
  await answerWithin(Promise.allSettled(peers.slice(0, ASKED_MAX).map(exchangeWith)), CATCH_UP_MS_MAX);
}
