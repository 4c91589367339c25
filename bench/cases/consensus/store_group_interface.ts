/** Three members of a store, each a process of this machine. */
export interface StoreGroup {
  /** Waits until all members take part. */
  untilWhole(): Promise<void>;
  /** The processes of the members, the leader's first. */
  pids(): Promise<number[]>;
  /** The process that would replace a member which stands still, if there is one. */
  keeper(): Promise<number | undefined>;
  /** Starts members again as soon as they have ended. */
  revive(pids: readonly number[]): Promise<void>;
}

export const MEMBERS = 3;

/** How often it is looked whether a group is whole. */
const LOOK_MS = 20;
const UNTIL_MS_MAX = 60_000;

/** Waits until `look` gives something. */
export async function until<T>(what: string, look: () => Promise<T | undefined>): Promise<T> {
  const started = performance.now();
  while (performance.now() - started < UNTIL_MS_MAX) {
    const found = await look();
    if (found !== undefined) return found;
    await Bun.sleep(LOOK_MS);
  }
  throw new Error(`waited ${UNTIL_MS_MAX} ms for ${what}`);
}
