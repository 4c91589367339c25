import { CellError } from "../../base/mod.ts";
import type { Entry } from "./key_entry.ts";
import type { Change } from "./change_history.ts";
import type { StoredKey } from "./key.ts";
import type { Keyspace } from "./keyspace.ts";
import { CHANGES_MAX } from "./store_limits.ts";

/**
 * The atomic changes of one command, in one revision. Changes are applied to the keyspace at once, so that later
 * operations see them, and the previous entries are kept for `undo`.
 */
export class RevisionWriteBatch {
  readonly #changed = new Map<StoredKey, { readonly before: Entry | undefined; now: Entry | undefined }>();

  /** The number of changes, including those that a later operation has overwritten. */
  #count = 0;

  constructor(private readonly keyspace: Keyspace, private readonly revision: number) {}

  /** Throws RESOURCE_EXHAUSTED if `count` more changes would exceed `CHANGES_MAX`. */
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
      // Increment the key's version only once per revision, because clients never see a value that is overwritten
      // within the same revision.
      version: (old?.version ?? 0) + (isFirst ? 1 : 0),
      lease,
    });
  }

  /** Deletes a key. Returns whether it existed. */
  delete(key: StoredKey): boolean {
    const old = this.keyspace.get(key);
    if (old === undefined) return false;
    this.#replace(key, old, undefined);
    return true;
  }

  /** Reverts all changes of this batch. */
  undo(): void {
    for (const [key, { before, now }] of this.#changed) this.keyspace.replace(key, now, before);
  }

  /** Returns the net change of each modified key, so that a watch sees no intermediate values. */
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
