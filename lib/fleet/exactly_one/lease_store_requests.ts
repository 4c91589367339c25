import { SECOND, toCellError } from "../../base/mod.ts";
import { AGENT_KEY_PREFIX, isSilence, type Item, type StoreClient } from "../../store/client/mod.ts";
import {
  type GrantedLease,
  type OwnerKey,
  REQUEST_MS_MAX,
  type StoreReply,
  type StoreRequest,
} from "./lease_renewer.ts";

/**
 * Sends a `LeaseRenewer` request to the store. Every call is safe to repeat. A lease counts as this node's only if the
 * key also has this node's name, because a recreated store reuses lease ids. Throws like `StoreClient.ask`.
 */
export async function askStore(
  client: StoreClient,
  request: StoreRequest,
  { service, node }: { readonly service: string; readonly node: string },
): Promise<StoreReply> {
  const key = AGENT_KEY_PREFIX + service;
  const readKey = async () => ownerKeyOf(await client.ask("read", { key }, REQUEST_MS_MAX));
  const range = { op: "range", key } as const;
  const grant = async (leaseMs: number): Promise<GrantedLease> =>
    grantOf(await client.ask("lease", { ttl_secs: leaseMs / SECOND }, REQUEST_MS_MAX));
  switch (request.kind) {
    case "look":
      return { key: await readKey() };
    case "claim": {
      const granted = await grant(request.leaseMs);
      const { results } = await client.ask("txn", {
        if: [{ key, exists: false }],
        then: [{ op: "write", key, value: node, lease: granted.lease }, range],
        else: [range],
      }, REQUEST_MS_MAX);
      return { key: ownerKeyOf(results.at(-1)?.items?.[0]), granted };
    }
    case "grant":
      return { key: undefined, granted: await grant(request.leaseMs) };
    case "renew": {
      const { lease, keyFence } = request;
      const kept = await client.ask("keep_alive", { lease }, REQUEST_MS_MAX).catch(unlessEnded);
      let item = await client.ask("read", { key }, REQUEST_MS_MAX);
      if (kept && item?.value === node && item.create_revision === keyFence && item.lease !== lease) {
        const { results } = await client.ask("txn", {
          if: [{ key, mod_revision: item.mod_revision }],
          then: [{ op: "write", key, value: node, lease }, range],
          else: [range],
        }, REQUEST_MS_MAX);
        item = results.at(-1)?.items?.[0] ?? null;
      }
      return { key: ownerKeyOf(item), granted: item?.value === node ? kept && grantOf(kept) : undefined };
    }
    case "revoke": {
      const found = await readKey();
      if (found?.lease !== request.lease || found.owner !== node) return { key: found };
      await client.ask("revoke", { lease: request.lease }, REQUEST_MS_MAX).catch(unlessEnded);
      return { key: undefined };
    }
  }
}

function grantOf({ lease, ttl_secs }: { readonly lease: number; readonly ttl_secs: number }): GrantedLease {
  return { lease, leaseMs: Math.round(ttl_secs * SECOND) };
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
