import type { StoreClient } from "./store_client.ts";

/**
 * The number of keys deleted per request. It is below the store's limit, since other clients may add keys meanwhile.
 */
const PART = 500;

/**
 * Deletes all keys with a prefix. Large ranges are deleted in several requests, in key order, so that the store is not
 * blocked.
 */
export async function deletePrefix(client: StoreClient, prefix: string): Promise<{ count: number; revision: number }> {
  let count = 0;
  for (;;) {
    const { items, has_more } = await client.range({ prefix, keys_only: true, limit: PART });
    // `to` is exclusive, so the page's last key is deleted by the next request.
    const part = has_more ? { from: items[0]!.key, to: items.at(-1)!.key } : { prefix };
    const deleted = await client.delete(part);
    count += deleted.count;
    if (!has_more) return { count, revision: deleted.revision };
  }
}
