import { AGENT_KEY_PREFIX } from "../../base/mod.ts";
import type { Keys } from "../role_api.ts";
import type { StoreClient } from "./store_client.ts";

/**
 * The number of keys deleted per request. It is below the store's limit, since other clients may add keys meanwhile.
 */
const PART = 500;
/** The first key after those of the agents. Their prefix ends in "/", and "0" is the next character. */
const AFTER_AGENT_KEYS = `${AGENT_KEY_PREFIX.slice(0, -1)}0`;

/** The number of deleted keys, and the store's revision afterwards. */
interface Deleted {
  count: number;
  revision: number;
}

/** Deletes all keys with a prefix. The empty prefix stands for all keys but those of the agents. */
export async function deletePrefix(client: StoreClient, prefix: string): Promise<Deleted> {
  if (prefix !== "") return await deleteInParts(client, { prefix });
  const before = await deleteInParts(client, { to: AGENT_KEY_PREFIX });
  const after = await deleteInParts(client, { from: AFTER_AGENT_KEYS });
  return { count: before.count + after.count, revision: after.revision };
}

/** Deletes a large range in several requests, in key order, so that the store is not blocked. */
async function deleteInParts(client: StoreClient, keys: Keys): Promise<Deleted> {
  let count = 0;
  for (;;) {
    const { items, has_more } = await client.range({ ...keys, keys_only: true, limit: PART });
    // `to` is exclusive, so the page's last key is deleted by the next request.
    const deleted = await client.delete(has_more ? { from: items[0]!.key, to: items.at(-1)!.key } : keys);
    count += deleted.count;
    if (!has_more) return { count, revision: deleted.revision };
  }
}
