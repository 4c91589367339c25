import type { RenewingLease } from "./renewing_lease.ts";
import type { StoreClient } from "./store_client.ts";
import { watchKeys } from "./store_watch.ts";

/** Who wants a lock, and for how long. */
export interface LockOptions {
  /** The lock goes with it. */
  lease: RenewingLease;
  /** What others are told who holds the lock. */
  owner: string;
  /** Ends the waiting: `takeLock` throws its reason. */
  signal: AbortSignal;
  /** Called while somebody else is before this one, with what that one has said of itself. */
  onWait(owner: string): void;
}

/** Waits for a lock, in the order of arrival. Gives its fence, a number that grows with each holder. */
export async function takeLock(
  client: StoreClient,
  name: string,
  { lease: { lease }, owner, signal, onWait }: LockOptions,
): Promise<number> {
  const prefix = lockPrefix(name);
  for (;;) {
    signal.throwIfAborted();
    const { fence, waits_for } = await client.ask("queue", { prefix, lease, value: owner });
    if (waits_for === undefined) return fence;
    await untilGone(client, waits_for, signal, onWait);
  }
}

/** The keys of a lock. No name may begin with another one and a slash: the second lock would wait for the first. */
export function lockPrefix(name: string): string {
  return `lock/${name.replaceAll("%", "%25").replaceAll("/", "%2F")}/`;
}

async function untilGone(
  client: StoreClient,
  key: string,
  signal: AbortSignal,
  onWait: (owner: string) => void,
): Promise<void> {
  const { items: [item], revision } = await client.range({ key });
  if (item === undefined) return;
  onWait(String(item.value));
  signal.throwIfAborted();
  for await (const { kind } of watchKeys(client, { key }, { fromRevision: revision + 1, signal })) {
    if (kind === "delete") return;
  }
}
