import type { Entry } from "./key_entry.ts";
import { type Change, History } from "./change_history.ts";
import { Keyspace } from "./keyspace.ts";
import { type Lease, Leases } from "./leases.ts";
import type { OrderedItems } from "./btree/ordered_map.ts";
import { Permissions, type Rule } from "./permissions.ts";
import { type Session, Sessions } from "./deduplication_sessions.ts";
import { DEFAULT_SETTINGS, type Settings } from "./store_settings.ts";

/**
 * So far ahead a store begins anew. The old one may have given more numbers after it was copied: in a hundred years it does
 * not give so many.
 */
const AHEAD = 2 ** 40;

/** All that commands change, and nothing else: two members that have applied the same log have the same. */
export class State {
  /** The last entry of the log that was applied. */
  index = 0;
  /** Grows by one with each command that changes keys. */
  revision = 0;
  settings: Settings = DEFAULT_SETTINGS;
  permissions = new Permissions();
  readonly leases = new Leases();
  readonly keyspace = new Keyspace(this.leases.keys);
  readonly sessions = new Sessions();

  constructor(readonly history = new History()) {}

  /** See `KeyValueStore.beginAnew`. */
  beginAnew(): void {
    for (const { key, id } of [...this.leases.items()]) {
      for (const leased of this.keyspace.keysOf(id)) {
        this.keyspace.replace(leased, this.keyspace.get(leased), undefined);
      }
      this.leases.delete(key);
    }
    for (const { id } of this.sessions.list()) this.sessions.end(id);
    this.index += AHEAD;
    this.revision += AHEAD;
    this.history.beginAfter(this.revision);
  }

  /** The state as it is now, whatever comes later. */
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
