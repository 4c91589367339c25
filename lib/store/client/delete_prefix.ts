import type { StoreClient } from "./store_client.ts";

/** Fewer keys than the store deletes in one step: others may write some more meanwhile. */
const PART = 500;

/**
 * Deletes all keys with a prefix, however many. Many go in several steps, in order, so that the store can do something else
 * in between.
 */
export async function deletePrefix(client: StoreClient, prefix: string): Promise<{ count: number; revision: number }> {
  let count = 0;
  for (;;) {
    const { items, has_more } = await client.range({ prefix, keys_only: true, limit: PART });
    // The last key of the page is the first one of the next part.
    const part = has_more ? { from: items[0]!.key, to: items.at(-1)!.key } : { prefix };
    const deleted = await client.delete(part);
    count += deleted.count;
    if (!has_more) return { count, revision: deleted.revision };
  }
}
