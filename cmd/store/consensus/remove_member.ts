import { toCellError } from "../../../lib/base/mod.ts";
import type { StoreClient } from "../../../lib/store/client/mod.ts";

/** Removes a member of the store. Throws NOT_FOUND if there is none of this name, FAILED_PRECONDITION if it is needed. */
export async function removeMember(store: StoreClient, member: string): Promise<void> {
  const isKnown = (await store.ask("members")).some((known) => known.member === member);
  try {
    await store.ask("remove_member", { member });
  } catch (error) {
    // Ignore NOT_FOUND for a member that existed: the request was retried, and the first attempt had already removed
    // it.
    if (!isKnown || toCellError(error).code !== "NOT_FOUND") throw error;
  }
}
