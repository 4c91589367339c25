import { CellError } from "../../base/mod.ts";
import type { Answer, Page } from "./answer.ts";
import { checkpointOf } from "./checkpoint/checkpoint_writer.ts";
import type { Action, RangeOptions } from "./command.ts";
import { COMMAND_VERSION, commandVersionOf, decodeCommand } from "./codec/command_codec.ts";
import { keyValueOf } from "./key_entry.ts";
import { execute, refusing } from "./execute_command.ts";
import type { Change, ChangeBatch } from "./change_history.ts";
import { textOf } from "./key.ts";
import { LeaseAccess } from "./lease_access.ts";
import { type Lease, type LeasesNow, orderedName } from "./leases.ts";
import { neededRights } from "./needed_rights.ts";
import { PastRevisions } from "./past_revisions.ts";
import type { Rule } from "./permissions.ts";
import { readRangePage } from "./read_range_page.ts";
import { boundsOf, type Selection } from "./key_selection.ts";
import type { Settings } from "./store_settings.ts";
import { State } from "./state.ts";

/** The result for a command in a newer format, which was not applied. The member must stop until it is upgraded. */
export interface TooNew {
  readonly kind: "too_new";
  readonly version: number;
}

/** A page with the revision at which it was read. Pass that revision when requesting the next page. */
export interface RangePage extends Page {
  readonly revision: number;
}

/** The key-value store of one member. Commands of the log change it, and it answers reads. */
export class KeyValueStore {
  readonly #past: PastRevisions;

  constructor(private readonly state: State = new State()) {
    this.#past = new PastRevisions(state.keyspace, state.history);
  }

  /** The index of the last log entry applied. */
  get index(): number {
    return this.state.index;
  }

  get revision(): number {
    return this.state.revision;
  }

  /** The total size of all keys and values, as `Settings.bytesMax` counts it. */
  get bytes(): number {
    return this.state.keyspace.bytes;
  }

  get settings(): Settings {
    return this.state.settings;
  }

  get rules(): readonly Rule[] {
    return this.state.permissions.rules;
  }

  /** A live, read-only view of the leases, ordered by id. */
  get leases(): LeasesNow {
    return this.state.leases;
  }

  /** A lease; undefined if it has ended. */
  lease(id: number): Lease | undefined {
    return this.state.leases.get(orderedName(id));
  }

  /** The leases that a caller may use, by id. */
  leasesFor(caller: string): Lease[] {
    const access = new LeaseAccess(this.state, caller);
    return [...this.state.leases.items()].filter((lease) => access.allows(lease));
  }

  /** Throws NOT_FOUND if there is no such lease, and PERMISSION_DENIED if the caller may not use it. */
  assertLease(caller: string, id: number): void {
    new LeaseAccess(this.state, caller).assert(id);
  }

  /** Whether the caller may do everything. */
  isAdmin(caller: string): boolean {
    return this.state.permissions.isAdmin(caller);
  }

  /** Throws PERMISSION_DENIED unless the caller may do everything. */
  assertAdmin(caller: string): void {
    this.state.permissions.check(caller, { prefix: "" }, "admin");
  }

  /** Throws PERMISSION_DENIED, which names the keys of the action, unless the rules let the caller do it. */
  assertRights(caller: string, action: Action): void {
    for (const right of neededRights(action)) this.state.permissions.check(caller, ...right);
  }

  /** Returns the keys attached to a lease, sorted. */
  keysOf(lease: number): string[] {
    return this.state.keyspace.keysOf(lease).map(textOf);
  }

  /** Applies the next log entry. Malformed bytes give a "refused" answer instead of throwing. */
  apply(index: number, command: Uint8Array): Answer | TooNew {
    const version = commandVersionOf(command);
    if (version > COMMAND_VERSION) return { kind: "too_new", version };
    this.skip(index);
    const decoded = refusing(() => decodeCommand(command));
    if ("kind" in decoded) return decoded;
    const answer = execute(this.state, index, decoded);
    this.#past.forgetOld();
    return answer;
  }

  /** Advances past a log entry that is not a command. */
  skip(index: number): void {
    if (index !== this.state.index + 1) {
      throw new CellError("INTERNAL", `entry ${index} of the log is applied after entry ${this.state.index}`);
    }
    this.state.index = index;
  }

  /**
   * Reads a page of keys. With `revision`, reads at that revision, so that all pages of a range are consistent. Throws
   * OUT_OF_RANGE if the revision is too old or in the future, and PERMISSION_DENIED.
   */
  range(caller: string, selection: Selection, options: RangeOptions & { readonly revision?: number } = {}): RangePage {
    this.state.permissions.check(caller, selection, "read");
    const { revision = this.revision } = options;
    const page = readRangePage(this.#past.at(revision, this.revision), selection, options);
    if (page.hasMore && page.items.length > 0 && revision === this.revision) this.#past.keep(revision);
    return { ...page, revision };
  }

  /**
   * The changes of some keys from a revision on, without gaps and each once: a watch asks again from `next` on when the
   * store's revision has grown. Throws OUT_OF_RANGE if some are no longer kept, and PERMISSION_DENIED.
   */
  changes(caller: string, selection: Selection, from: number): ChangeBatch {
    this.state.permissions.check(caller, selection, "read");
    const { changes, next } = this.state.history.read(from, this.revision, boundsOf(selection));
    return { changes: changes.map(withText), next };
  }

  /**
   * Turns this copy into the initial state of a store that replaces the old one. Revisions, fencing tokens and lease
   * ids continue from `revision`, which must exceed any that the old store may have issued. Sessions and leases end,
   * and leased keys are deleted. The exception is a lease with a TTL above `lastingMs`, whose owner may still rely on
   * it: it keeps its keys for one more TTL, under a new id so that the owner cannot renew it.
   */
  beginAnew(revision: number, lastingMs = Infinity): void {
    this.state.beginAnew(revision, lastingMs);
    this.#past.forgetOld();
  }

  /**
   * Serializes a snapshot of the current state, in pieces of at most PIECE_BYTES_MAX. Later writes do not affect the
   * pieces. Stores that have applied the same log produce the same bytes.
   */
  checkpoint(): Generator<Uint8Array, void, void> {
    return checkpointOf(this.state.hold());
  }
}

function withText(change: Change): Change {
  const key = textOf(change.key);
  if (key === change.key) return change;
  const { revision, entry, previous } = change;
  return { revision, key, entry: entry && keyValueOf(entry), previous: previous && keyValueOf(previous) };
}
