import { addCount, CellError, STAGE_KEYS } from "../../base/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import type * as Api from "../role_api.ts";
import type { StoreMember } from "../member/mod.ts";
import { changeOf, selectionOf } from "./api_conversions.ts";
import { spansStages } from "./production_keys.ts";
import { UntrustedCallerGuard } from "./untrusted_caller_guard.ts";

/**
 * The maximum number of watches per caller and member. It is a quarter of a server's concurrent calls, which leaves
 * room for other callers.
 */
export const WATCHES_MAX = 4_096;

/** The changes of some keys, each once. Throws UNAVAILABLE when the client has to go on with another member. */
export async function* changesOf(
  member: StoreMember,
  caller: string,
  { from_revision, previous = false, ...keys }: Parameters<typeof Api.watch>[0],
): ReturnType<typeof Api.watch> {
  const selection = selectionOf(keys);
  const skipsStages = spansStages(selection);
  const signal = currentCall()?.signal;
  const guard = new UntrustedCallerGuard(member);
  const { changes, replica } = member;
  // Catch up first, or a lagging member would reject a valid revision as being in the future.
  const { revision } = await member.storeFor("linearizable");
  for (let next = from_revision ?? revision + 1; signal?.aborted !== true;) {
    const seen = changes.count;
    member.conflicts.assertChosen();
    // Stop if the replica was replaced, since a new replica starts empty.
    member.assertStreaming(replica);
    const { store } = replica;
    // Check again each time: the last rule may have been removed since the watch began.
    if (guard.applies) await guard.assertKeys(store, selection);
    const batch = store.changes(caller, selection, next);
    next = batch.next;
    for (const change of batch.changes) {
      if (!(skipsStages && change.key.startsWith(STAGE_KEYS))) yield changeOf(change, previous);
    }
    if (next > store.revision) await changes.after(seen, signal);
  }
}

/** How many watches each caller has. */
export class WatchCount {
  readonly #counts = new Map<string, number>();

  /** Counts a new watch. Throws RESOURCE_EXHAUSTED if the caller already has `WATCHES_MAX`. */
  begin(caller: string): void {
    const count = this.#counts.get(caller) ?? 0;
    if (count >= WATCHES_MAX) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `${caller} has ${WATCHES_MAX} watches on this member, the most that one caller may have: ` +
          "watch a prefix instead of many keys",
        { retryable: true },
      );
    }
    this.#counts.set(caller, count + 1);
  }

  end(caller: string): void {
    addCount(this.#counts, caller, -1);
  }
}
