/** A replicated key-value store with leases, watches and transactions. Any member can answer any call. */

import type { Finding } from "../service/agent_api/mod.ts";

/** Text or bytes. A read returns the type that was written. */
export type Value = string | Uint8Array;

/**
 * A "linearizable" read sees every acknowledged write. A "stale" read returns this member's local state without
 * waiting.
 */
export type Consistency = "linearizable" | "stale";

/**
 * Deduplicates a write: a request that repeats these numbers gets the first answer, and is not applied again. A client
 * numbers the requests of its session from 1.
 */
export interface RequestNumber {
  session: number;
  number: number;
  /** The client has received the answers to all requests with a lower number. */
  first_open: number;
}

/** A key with its value and revisions. */
export interface Item {
  key: string;
  value: Value;
  /** The revision at which the key was last created. */
  create_revision: number;
  /** The revision at which this value was written. */
  mod_revision: number;
  /** The number of writes to the key since it was created, starting at 1. */
  version: number;
  /** The store deletes the key when this lease ends. */
  lease?: number;
}

/**
 * Selects keys in one of three ways: a single `key`, a `prefix`, or the range from `from` (inclusive) to `to`
 * (exclusive).
 */
export interface Keys {
  key?: string;
  prefix?: string;
  from?: string;
  to?: string;
}

/** The keys to read, with their order and paging. */
export interface RangeRequest extends Keys {
  /** The maximum number of items. With 0, only the count is returned. */
  limit?: number;
  /** Returns the keys in descending order. */
  reverse?: boolean;
  /** Returns empty values. */
  keys_only?: boolean;
  /** Continues after this key. Pass the last key of the previous page. */
  after?: string;
}

export interface Range {
  items: Item[];
  /** The number of selected keys on all pages. */
  count: number;
  /** Whether more keys follow the last item. */
  has_more: boolean;
}

/** Compares each given field with the same field of the key. For a key that does not exist, all numbers are 0. */
export interface Condition {
  key: string;
  /** How the fields below are compared. @default "equal" */
  is?: "equal" | "different" | "less" | "greater";
  exists?: boolean;
  value?: Value;
  version?: number;
  create_revision?: number;
  mod_revision?: number;
  lease?: number;
}

export interface WriteOperation {
  op: "write";
  key: string;
  value: Value;
  lease?: number;
}

export interface DeleteOperation extends Keys {
  op: "delete";
}

export interface RangeOperation extends RangeRequest {
  op: "range";
}

export type Operation = WriteOperation | DeleteOperation | RangeOperation;

/** The result of an operation: the `count` of deleted or selected keys, and the items of a range. */
export interface OperationResult {
  op: "write" | "delete" | "range";
  count?: number;
  items?: Item[];
  has_more?: boolean;
}

export interface Change {
  kind: "write" | "delete";
  revision: number;
  key: string;
  /** The item after the change; absent if the key was deleted. */
  item?: Item;
  /** The item before the change, if the watch asked for `previous` and the key existed. */
  previous?: Item;
}

export interface Lease {
  lease: number;
  ttl_secs: number;
}

export interface LeaseStatus extends Lease {
  /** The time until the lease expires unless it is renewed. Only the leader knows it. */
  remaining_secs?: number;
  keys: string[];
}

/** A caller's access to the keys with a prefix. "admin" includes "write", and "write" includes "read". */
export interface Rule {
  prefix: string;
  /** The name of a service, "cell" for shell commands, or "*" for all callers. */
  caller: string;
  access: "none" | "read" | "write" | "admin";
}

/** One member of the store. */
export interface MemberStatus {
  member: string;
  /** The member's role in the Raft group. A "learner" receives the log, but does not vote. */
  role: "leader" | "voter" | "learner";
  /** The name of the member's node; absent if the member is not known to be running. */
  node?: string;
  /** The member's instance on that node, such as "consensus@2". */
  instance?: string;
  /** Whether the answering member can reach this member. */
  is_reachable: boolean;
  /**
   * The index of the member's last log entry. The leader knows it for all members; other members know only their own.
   */
  log_index?: number;
}

/** The state of the store, as the answering member sees it. */
export interface StoreStatus {
  /** The id of the answering member; absent until it belongs to a store. */
  member?: string;
  /** The answering member's Raft state. A "waiting" member has not found a store to join. */
  state: "leader" | "follower" | "candidate" | "learner" | "waiting";
  /** The id of the leader; absent while no leader is known. */
  leader?: string;
  term: number;
  revision: number;
  /** The size of all keys and values, as counted against `bytes_max`. */
  bytes: number;
  bytes_max: number;
  leases: number;
  /** The index of the last committed entry. `applied_index` is that of the last entry that this member has applied. */
  commit_index: number;
  applied_index: number;
  /** The store's problems, each with advice. */
  warnings: string[];
}

/** The limits of the store. An omitted limit keeps its value. */
export interface Limits {
  bytes_max?: number;
  history_changes_max?: number;
  history_bytes_max?: number;
}

/** Sets the value of a key. With `lease`, the store deletes the key when the lease ends. */
export declare function write(
  request: { key: string; value: Value; lease?: number; request?: RequestNumber },
): Promise<{ revision: number }>;

/** Reads a key, now or as it was at an earlier revision; null if it does not exist. */
export declare function read(
  request: { key: string; consistency?: Consistency; revision?: number },
): Promise<Item | null>;

/** Deletes up to 1,000 keys, and returns how many were deleted. */
declare function delete_(request: Keys & { request?: RequestNumber }): Promise<{ count: number; revision: number }>;
export { delete_ as delete };

/**
 * Reads keys in order, in pages of a few megabytes. For consistent pages, pass the first page's `revision` with each
 * later request.
 */
export declare function range(
  request: RangeRequest & { revision?: number; consistency?: Consistency },
): Promise<Range & { revision: number }>;

/**
 * Runs the operations of `then` if all conditions hold, and otherwise those of `else`. All changes get one revision.
 */
export declare function txn(
  request: { if?: Condition[]; then?: Operation[]; else?: Operation[]; request?: RequestNumber },
): Promise<{ succeeded: boolean; revision: number; results: OperationResult[] }>;

/**
 * Streams each change of the selected keys once and without gaps, starting at `from_revision` or now. Throws
 * OUT_OF_RANGE if the history no longer has the changes: read the keys again, and watch from the revision after that
 * read.
 */
export declare function watch(
  request: Keys & { from_revision?: number; previous?: boolean },
): AsyncGenerator<Change, void, void>;

/**
 * Creates a lease for up to 1,000 keys, which the store deletes when the lease ends. If the store has rules, only the
 * lease's creator and admins of all keys can use it.
 */
export declare function lease(request: { ttl_secs: number; request?: RequestNumber }): Promise<Lease>;

/**
 * Renews a lease for its full TTL. The owner may rely on four fifths of the TTL, counted from when it sent the request.
 * Throws NOT_FOUND if the lease has ended.
 */
export declare function keep_alive(request: { lease: number }): Promise<Lease>;

/** Ends a lease and deletes its keys. */
export declare function revoke(
  request: { lease: number; request?: RequestNumber },
): Promise<{ keys: number; revision: number }>;

/** The leases that the caller can use. */
export declare function leases(): Promise<LeaseStatus[]>;

/**
 * Requests the lock for a prefix by adding the lease to its queue, unless it is already queued. Without `waits_for` in
 * the answer, the caller has the lock. Otherwise it waits until that key is deleted, and calls again. `fence` increases
 * with each owner.
 */
export declare function queue(
  request: { prefix: string; lease: number; value?: string },
): Promise<{ key: string; fence: number; waits_for?: string }>;

/**
 * Opens a session for numbered requests. The session ends when its lease ends, when 10,000 other sessions are in use,
 * or when the space for stored answers is full and this session uses the most.
 */
export declare function session(request: { lease?: number }): Promise<{ session: number }>;

/** Lists the access rules. Without any rule, all callers have full access. */
export declare function rules(): Promise<Rule[]>;
/** Adds or changes a rule. Fails, with advice, if the caller would no longer be an admin of all keys. */
export declare function set_rule(rule: Rule): Promise<void>;
export declare function remove_rule(request: { prefix: string; caller: string }): Promise<void>;

/** Changes the limits of the store, and returns all current limits. */
export declare function configure(limits: Limits): Promise<Required<Limits>>;

export declare function status(): Promise<StoreStatus>;

/** A member's status, with the facts by which a store is founded, recovered or removed. */
export interface MemberStanding {
  status: StoreStatus;
  /** It has no data, and has found no store. */
  is_blank: boolean;
  /** It waits for the restore of a snapshot that was not finished. */
  awaits_restore: boolean;
  /** Clients use another store than this member's. */
  is_replaced: boolean;
  /** It knows a leader, but does not reach every voter. */
  misses_voters: boolean;
  /** The last entry of its log, while it knows no leader and is not replaced. */
  log_end?: { index: number; term: number };
}

/** The standing of the member that answers. */
export declare function standing(): Promise<MemberStanding>;

/** The member's findings, for `cell health`: the store lacks a majority or a member, or clients use another. */
export declare function findings(): Promise<Finding[]>;
export declare function members(): Promise<MemberStatus[]>;

/** Hands leadership to another voter. */
export declare function transfer(request: { to: string }): Promise<void>;

/** Removes a member that is permanently lost. To remove a running member, use `cell rm` or `cell scale` on its node. */
export declare function remove_member(request: { member: string }): Promise<void>;

/** Checks whether these members can be removed, and throws the reason if not. Removes nothing. */
export declare function test_removal(request: { members: string[] }): Promise<void>;

/** Streams a snapshot of the whole store, for `restore`. */
export declare function snapshot(request: { consistency?: Consistency }): AsyncGenerator<Uint8Array, void, void>;

/** Loads a snapshot into a new store that has one member and no writes. Returns the store's revision. */
export declare function restore(snapshot: AsyncIterable<Uint8Array>): Promise<{ revision: number }>;

/** Creates the cluster's store if it has none. A node without a cluster does this automatically. */
export declare function found(): Promise<void>;

/** For members: returns this member's id, its store, its leader, and whether its disk is nearly full. */
export declare function identify(): Promise<{ member?: string; group?: string; leader?: string; is_full?: boolean }>;

/** For members: delivers Raft messages. */
export declare function deliver(batches: AsyncIterable<Uint8Array[]>): Promise<void>;

/** For members: appends commands to the log, if this member is the leader of `term`. Returns when they are applied. */
export declare function submit(
  request: { term: number; first_open: number; commands: Uint8Array[] },
): Promise<(Uint8Array | null)[]>;

/**
 * For members: renews leases, if this member is the leader. Returns the TTL of each in milliseconds, or 0 if it has
 * ended.
 */
export declare function keep_leases(leases: number[]): Promise<number[]>;

/** For members: asks to add a new member to the store. */
export declare function join(request: { member: string }): Promise<void>;
