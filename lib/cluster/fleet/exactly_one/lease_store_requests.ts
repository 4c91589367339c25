import { SECOND, toCellError } from "../../../base/mod.ts";
import { NUCLEUS } from "../../../host/home/mod.ts";
import type { Schema } from "../../../schema/mod.ts";
import { isSilence, type Item, StoreClient } from "../../../store/client/mod.ts";
import { LEASE_MS, type OwnerKey, REQUEST_MS_MAX, type StoreReply, type StoreRequest } from "./lease_renewer.ts";

/** The store's service. */
export const STORE = "consensus";
/** The keys of all `exactly-one` services begin so. */
export const KEY_PREFIX = "cell/exactly-one/";

/** A client of the cluster's store. Throws NOT_FOUND if no node has one, and UNAVAILABLE if its nodes are away. */
export async function connectStore(): Promise<StoreClient> {
  const schema = (await import("../../../store/role_schema.json")).default as unknown as Schema;
  return await StoreClient.connect({ schema: { ...schema, name: STORE }, callerService: NUCLEUS });
}

/**
 * Sends a request of a `LeaseRenewer` to the store. Each call may be repeated without harm. A lease counts as this
 * node's only with its name in the key: a store that was made anew gives the same numbers again. Throws as `StoreClient.ask`.
 */
export async function askStore(
  client: StoreClient,
  request: StoreRequest,
  { service, node }: { readonly service: string; readonly node: string },
): Promise<StoreReply> {
  const key = KEY_PREFIX + service;
  const readKey = async () => ownerKeyOf(await client.ask("read", { key }, REQUEST_MS_MAX));
  switch (request.kind) {
    case "look":
      return { key: await readKey() };
    case "claim": {
      const { lease } = await client.ask("lease", { ttl_secs: LEASE_MS / SECOND }, REQUEST_MS_MAX);
      const range = { op: "range", key } as const;
      const { results } = await client.ask("txn", {
        if: [{ key, exists: false }],
        then: [{ op: "write", key, value: node, lease }, range],
        else: [range],
      }, REQUEST_MS_MAX);
      return { key: ownerKeyOf(results.at(-1)?.items?.[0]), lease };
    }
    case "renew": {
      const kept = await client.ask("keep_alive", { lease: request.lease }, REQUEST_MS_MAX).catch(unlessEnded);
      const found = await readKey();
      return { key: found, lease: found?.owner === node ? kept?.lease : undefined };
    }
    case "revoke": {
      const found = await readKey();
      if (found?.lease !== request.lease || found.owner !== node) return { key: found };
      await client.ask("revoke", { lease: request.lease }, REQUEST_MS_MAX).catch(unlessEnded);
      return { key: undefined };
    }
  }
}

/** The reply of a store in which this node has the key for as long as it wants. No real lease has the number 0. */
export function replyWithoutStore({ kind }: StoreRequest, fence: number, node: string): Promise<StoreReply> {
  return Promise.resolve(kind === "revoke" ? { key: undefined } : { key: { lease: 0, fence, owner: node }, lease: 0 });
}

function ownerKeyOf(item: Item | null | undefined): OwnerKey | undefined {
  return item == null ? undefined : { lease: item.lease ?? 0, fence: item.create_revision, owner: String(item.value) };
}

/** Rethrows everything but the store's answer that a lease has ended. */
function unlessEnded(thrown: unknown): undefined {
  const error = toCellError(thrown);
  if (error.code !== "NOT_FOUND" || isSilence(error)) throw error;
  return undefined;
}
