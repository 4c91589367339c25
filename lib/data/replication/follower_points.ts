/** Asks other nodes how far their copies have come, before this node owns the data. */
import { Notifier } from "../../base/mod.ts";
import type { OwnerRecord, Position } from "./owner_record.ts";
import type { ReplicaPorts } from "./ports.ts";

/** Returns the nodes of a record's in-sync followers. */
export function followersIn({ inSync, owner }: OwnerRecord): string[] {
  return inSync.flatMap(({ id, node }) => id === owner ? [] : [node]);
}

/**
 * Asks the other `nodes` at once, and returns the first verdict of `judge`. Undefined if no answer within `timeoutMs`
 * gives one. Copies of another history are skipped, because their positions cannot be compared.
 */
export async function firstVerdict<Verdict>(
  { clock, disk, nodeId, peer }: ReplicaPorts,
  nodes: readonly string[],
  timeoutMs: number,
  judge: (position: Position, node: string) => Verdict | undefined,
): Promise<Verdict | undefined> {
  const decided = new Notifier();
  let verdict: Verdict | undefined;
  void Promise.allSettled(
    [...new Set(nodes)].filter((node) => node !== nodeId()).map(async (node) => {
      const point = await peer(node).point();
      if (point !== undefined && point.history === disk.state?.history) verdict ??= judge(point, node);
      if (verdict !== undefined) decided.notify();
    }),
  ).then(() => decided.notify());
  await clock.wait(timeoutMs, decided, 0);
  return verdict;
}
