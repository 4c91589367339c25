import { CellError } from "../../base/mod.ts";
import type { Entry } from "./key_entry.ts";
import type { Change } from "./change_history.ts";
import type { StoredKey } from "./key.ts";
import type { Keyspace } from "./keyspace.ts";
import { CHANGES_MAX } from "./store_limits.ts";

/**
 * What one command changes, in one revision: all of it or nothing. Changes are made in the keyspace at once, so that
 * later operations see them, and the entries from before are kept to take them back.
 */
export class RevisionWriteBatch {
  readonly #changed = new Map<StoredKey, { readonly before: Entry | undefined; now: Entry | undefined }>();

  /** With those that a later operation has overwritten. */
  #count = 0;

  constructor(private readonly keyspace: Keyspace, private readonly revision: number) {}

  /** Throws RESOURCE_EXHAUSTED if the command makes too many changes with so many more. */
  assertHeadroom(count: number): void {
    const all = this.#count + count;
    if (all <= CHANGES_MAX) return;
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `this would change ${all} keys at once, and ${CHANGES_MAX} is the most: change them in parts`,
    );
  }

  put(key: StoredKey, value: Uint8Array, isText: boolean, lease: number): void {
    const old = this.keyspace.get(key);
    const isFirst = old?.modRevision !== this.revision;
    this.#replace(key, old, {
      key,
      value,
      isText,
      createRevision: old?.createRevision ?? this.revision,
      modRevision: this.revision,
      // A second value in the same revision is not another version: nobody sees the first one.
      version: (old?.version ?? 0) + (isFirst ? 1 : 0),
      lease,
    });
  }

  /** Tells whether the key was there. */
  delete(key: StoredKey): boolean {
    const old = this.keyspace.get(key);
    if (old === undefined) return false;
    this.#replace(key, old, undefined);
    return true;
  }

  /** As it was before. */
  undo(): void {
    for (const [key, { before, now }] of this.#changed) this.keyspace.replace(key, now, before);
  }

  /** One change for each key that is not as it was: a watch sees no steps between. */
  list(): Change[] {
    const changes: Change[] = [];
    for (const [key, { before, now }] of this.#changed) {
      if (now !== before) changes.push({ revision: this.revision, key, entry: now, previous: before });
    }
    return changes;
  }

  #replace(key: StoredKey, old: Entry | undefined, now: Entry | undefined): void {
    this.#count++;
    this.keyspace.replace(key, old, now);
    const changed = this.#changed.get(key);
    if (changed === undefined) this.#changed.set(key, { before: old, now });
    else changed.now = now;
  }
}
