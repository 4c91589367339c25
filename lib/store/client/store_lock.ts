import { toCellError } from "../../base/mod.ts";
import { COMMAND_HOLDER, LOCK_KEYS } from "../kv/mod.ts";
import { RenewingLease } from "./renewing_lease.ts";
import { isSilence, type StoreClient } from "./store_client.ts";
import { watchKeys } from "./store_watch.ts";

/** The options of `takeLock`. */
export interface LockOptions {
  /** The TTL of the lease to which the lock is attached. */
  ttlMs: number;
  /** A description of this client, shown to other clients that wait for the lock. */
  owner: string;
  /** Ends the waiting: `takeLock` throws its reason. */
  signal: AbortSignal;
  /** Called while another client is ahead in the queue, with that client's `owner` text. */
  onWait(owner: string): void;
}

/** A lock that was taken. Its owner releases the lease. */
export interface HeldLock {
  /** The fencing token, which increases with each owner of the lock. */
  readonly fence: number;
  readonly lease: RenewingLease;
}

/**
 * Waits for a lock, in the order of arrival. A waiter whose lease is lost has done nothing under it yet, so it queues again with a
 * new one.
 */
export async function takeLock(client: StoreClient, name: string, options: LockOptions): Promise<HeldLock> {
  for (;;) {
    const lease = await RenewingLease.get(client, lockPrefix(name), options.ttlMs);
    try {
      const signal = AbortSignal.any([options.signal, lease.lost]);
      const fence = await queue(client, name, lease, { ...options, signal });
      signal.throwIfAborted();
      return { fence, lease };
    } catch (error) {
      await lease.release();
      const hasEnded = toCellError(error).code === "NOT_FOUND" && !isSilence(error);
      if (options.signal.aborted || !(hasEnded || error === lease.lost.reason)) throw error;
    }
    await lease.revoke();
  }
}

/** Waits until this lease is the first in the queue, and returns its fence. */
async function queue(
  client: StoreClient,
  name: string,
  { lease }: RenewingLease,
  { owner, signal, onWait }: LockOptions,
): Promise<number> {
  const prefix = lockPrefix(name);
  for (;;) {
    signal.throwIfAborted();
    const { fence, waits_for } = await client.ask("queue", { prefix, lease, value: COMMAND_HOLDER + owner });
    if (waits_for === undefined) return fence;
    await untilGone(client, waits_for, signal, onWait);
  }
}

/**
 * Returns the key prefix of a lock. Slashes are escaped, or the locks "a" and "a/b" would share keys and wait for each
 * other.
 */
function lockPrefix(name: string): string {
  return `${LOCK_KEYS}${name.replaceAll("%", "%25").replaceAll("/", "%2F")}/`;
}

async function untilGone(
  client: StoreClient,
  key: string,
  signal: AbortSignal,
  onWait: (owner: string) => void,
): Promise<void> {
  const { items: [item], revision } = await client.range({ key });
  if (item === undefined) return;
  onWait(String(item.value).replace(COMMAND_HOLDER, ""));
  signal.throwIfAborted();
  for await (const { kind } of watchKeys(client, { key }, { fromRevision: revision + 1, signal })) {
    if (kind === "delete") return;
  }
}
