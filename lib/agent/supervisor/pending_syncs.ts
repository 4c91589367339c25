import { SYNC_GRACE_MS } from "../core/mod.ts";

/** Knows which services wait for this agent to replicate their writes. Their workers hold answers back until then. */
export class PendingSyncs {
  readonly #services = new Map<string, { count: number; endedAt: number }>();

  constructor(private readonly now: () => number) {}

  /** Counts `sync` as pending until it settles, and passes its outcome on. */
  async track<T>(service: string, sync: Promise<T>): Promise<T> {
    const syncs = this.#services.getOrInsert(service, { count: 0, endedAt: -Infinity });
    syncs.count++;
    try {
      return await sync;
    } finally {
      syncs.count--;
      syncs.endedAt = this.now();
    }
  }

  /** Returns the services that wait, or did so within `SYNC_GRACE_MS`, and forgets the others. */
  recent(): string[] {
    for (const [service, { count, endedAt }] of this.#services) {
      if (count === 0 && this.now() >= endedAt + SYNC_GRACE_MS) this.#services.delete(service);
    }
    return [...this.#services.keys()];
  }
}
