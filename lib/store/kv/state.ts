import type { Entry } from "./key_entry.ts";
import { type Change, History } from "./change_history.ts";
import { Keyspace } from "./keyspace.ts";
import { type Lease, Leases, orderedName } from "./leases.ts";
import type { OrderedItems } from "./btree/ordered_map.ts";
import { Permissions, type Rule } from "./permissions.ts";
import { type Session, Sessions } from "./deduplication_sessions.ts";
import { DEFAULT_SETTINGS, type Settings } from "./store_settings.ts";

/** The store's replicated state. It is identical on members that have applied the same log. */
export class State {
  /** The index of the last log entry applied. */
  index = 0;
  /** The store's revision, incremented by each command that changes keys. */
  revision = 0;
  settings: Settings = DEFAULT_SETTINGS;
  permissions = new Permissions();
  readonly leases = new Leases();
  readonly keyspace = new Keyspace(this.leases.keys);
  readonly sessions = new Sessions();

  constructor(readonly history = new History()) {}

  /** Turns this state into the initial state of a replacement store. `KeyValueStore.beginAnew` has the rules. */
  beginAnew(revision: number, lastingMs: number): void {
    this.revision = revision;
    this.index = Math.max(this.index, revision);
    for (const lease of [...this.leases.items()]) {
      const id = lease.ttlMs > lastingMs ? ++this.index : undefined;
      if (id !== undefined) this.leases.set({ ...lease, id, key: orderedName(id) });
      for (const key of this.keyspace.keysOf(lease.id)) {
        const entry = this.keyspace.get(key)!;
        this.keyspace.replace(key, entry, id === undefined ? undefined : { ...entry, lease: id });
      }
      this.leases.delete(lease.key);
    }
    for (const { id } of this.sessions.list()) this.sessions.end(id);
    this.history.beginAfter(this.revision);
  }

  /** Returns a snapshot of the state that later commands do not affect. */
  hold(): HeldState {
    return {
      index: this.index,
      revision: this.revision,
      settings: this.settings,
      rules: this.permissions.rules,
      leases: this.leases.hold(),
      entries: this.keyspace.hold(),
      firstRevision: this.history.firstRevision,
      changes: this.history.since(0),
      sessions: this.sessions.list(),
    };
  }
}

export interface HeldState {
  readonly index: number;
  readonly revision: number;
  readonly settings: Settings;
  readonly rules: readonly Rule[];
  readonly leases: OrderedItems<Lease>;
  readonly entries: OrderedItems<Entry>;
  readonly firstRevision: number;
  readonly changes: readonly Change[];
  readonly sessions: readonly Session[];
}
