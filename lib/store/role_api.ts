/**
 * Keys and values that several machines agree on, with leases, watches and transactions. Every member answers every call.
 */

/** Text or bytes; it comes back as what it was. */
export type Value = string | Uint8Array;

/** "linearizable": sees every write that was acknowledged before. "stale": what this member has, at once. */
export type Consistency = "linearizable" | "stale";

/**
 * Makes a write happen once, however often it is sent: with the same numbers it gets the same answer. A client counts
 * the requests of its session from 1.
 */
export interface RequestNumber {
  session: number;
  number: number;
  /** The client has the answers of all requests before this one. */
  first_open: number;
}

/** A key with its value and its past. */
export interface Item {
  key: string;
  value: Value;
  /** The store's revision since which the key has been there without a break. */
  create_revision: number;
  /** The revision of this value. */
  mod_revision: number;
  /** Counts the values since `create_revision`, from 1. */
  version: number;
  /** The key goes when this lease ends. */
  lease?: number;
}

/** Some keys: one, all that begin with `prefix`, or all from `from` on and before `to`. Only one of the three. */
export interface Keys {
  key?: string;
  prefix?: string;
  from?: string;
  to?: string;
}

/** Which keys a range has, and how. */
export interface RangeRequest extends Keys {
  /** So many items at most; 0 only counts. */
  limit?: number;
  /** The last key first. */
  reverse?: boolean;
  /** Without values: they are empty. */
  keys_only?: boolean;
  /** Goes on behind this key: the last one of the page before. */
  after?: string;
}

export interface Range {
  items: Item[];
  /** All selected keys, on this page or not. */
  count: number;
  /** Whether there are more behind the last item. */
  has_more: boolean;
}

/** Every field that is there is compared with the key's. Of a key that does not exist, all numbers are 0. */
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

/** What an operation gave: `count` of deleted or selected keys, and the items of a range. */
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
  /** What the key has now; absent if it was deleted. */
  item?: Item;
  /** What it had before, if that was asked for and it was there. */
  previous?: Item;
}

export interface Lease {
  lease: number;
  ttl_secs: number;
}

export interface LeaseStatus extends Lease {
  /** For so long it lives if nobody keeps it alive; only the leader knows. */
  remaining_secs?: number;
  keys: string[];
}

/** What a caller may do with the keys that begin with a prefix; each may do what those before it may. */
export interface Rule {
  prefix: string;
  /** The name of a service, "cell" for commands at a shell, "*" for everybody. */
  caller: string;
  access: "none" | "read" | "write" | "admin";
}

/** One member of the store. */
export interface MemberStatus {
  member: string;
  /** "learner": it has no vote, or none yet. */
  role: "leader" | "voter" | "learner";
  /** The name of its node; absent for one that is not known to run. */
  node?: string;
  /** Its instance there, such as "consensus@2". */
  instance?: string;
  /** Whether it answers this member. */
  is_reachable: boolean;
  /** So many entries of the log it has; the leader knows it of all, others of themselves. */
  log_index?: number;
}

/** The store as the member sees it that answers. */
export interface StoreStatus {
  /** Absent while it is none. */
  member?: string;
  /** "waiting": it has not found a store to belong to. */
  state: "leader" | "follower" | "candidate" | "learner" | "waiting";
  /** Absent while there is none, or none is known. */
  leader?: string;
  term: number;
  revision: number;
  /** Of keys and values, as the limit counts them. */
  bytes: number;
  bytes_max: number;
  leases: number;
  /** The last entry that is decided, and how far this member has applied the log. */
  commit_index: number;
  applied_index: number;
  /** What is wrong, and what to do. */
  warnings: string[];
}

/** Limits of the store; what is left out stays as it is. */
export interface Limits {
  bytes_max?: number;
  history_changes_max?: number;
  history_bytes_max?: number;
}

/** Gives a key a value. With `lease`, the key goes when the lease ends. */
export declare function write(
  request: { key: string; value: Value; lease?: number; request?: RequestNumber },
): Promise<{ revision: number }>;

/** Reads a key, now or as it was at an earlier revision; null if it does not exist. */
export declare function read(
  request: { key: string; consistency?: Consistency; revision?: number },
): Promise<Item | null>;

/** Deletes one key or many, 1,000 at most; tells how many were there. */
declare function delete_(request: Keys & { request?: RequestNumber }): Promise<{ count: number; revision: number }>;
export { delete_ as delete };

/** Reads keys in order, some megabytes at a time. The next page names `revision`, so that the pages fit together. */
export declare function range(
  request: RangeRequest & { revision?: number; consistency?: Consistency },
): Promise<Range & { revision: number }>;

/** If all conditions hold, does the operations of `then`, else those of `else`: all in one revision. */
export declare function txn(
  request: { if?: Condition[]; then?: Operation[]; else?: Operation[]; request?: RequestNumber },
): Promise<{ succeeded: boolean; revision: number; results: OperationResult[] }>;

/**
 * The changes of some keys, each once and without gaps: from a revision on, else from now on. Ends with OUT_OF_RANGE if
 * the changes are no longer kept: read the keys again, and watch from the revision after that of the answer.
 */
export declare function watch(
  request: Keys & { from_revision?: number; previous?: boolean },
): AsyncGenerator<Change, void, void>;

/**
 * Gets a lease. Keys that are written with it go when it ends, 1,000 at most. While there are rules, only the caller that
 * got it and admins of all keys can use it.
 */
export declare function lease(request: { ttl_secs: number; request?: RequestNumber }): Promise<Lease>;

/**
 * Gives a lease its full time again. The holder may rely on four fifths of it, counted from when it sent the request.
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
 * Wants a lock: puts the lease into the queue of all that want the prefix, if it is not there. The one that waits for
 * nobody has the lock; the others wait until the key `waits_for` is gone and ask again. `fence` grows with each holder.
 */
export declare function queue(
  request: { prefix: string; lease: number; value?: string },
): Promise<{ key: string; fence: number; waits_for?: string }>;

/**
 * Opens a session for numbered requests. It ends with its lease, if it has one, when 10,000 others are in use, or when it has
 * the largest answers of all and there is no room for more.
 */
export declare function session(request: { lease?: number }): Promise<{ session: number }>;

/** Who may do what. Everybody may do everything while there is no rule. */
export declare function rules(): Promise<Rule[]>;
/** Adds a rule, or changes it. Refused if the caller would no longer be an admin of all keys: the answer says what to do. */
export declare function set_rule(rule: Rule): Promise<void>;
export declare function remove_rule(request: { prefix: string; caller: string }): Promise<void>;

/** Changes the limits of the store; gives those that hold now. */
export declare function configure(limits: Limits): Promise<Required<Limits>>;

export declare function status(): Promise<StoreStatus>;
export declare function members(): Promise<MemberStatus[]>;

/** Hands leadership to another voter. */
export declare function transfer(request: { to: string }): Promise<void>;

/** Removes a member that is gone for good. One that runs is removed by `cell rm` or `cell scale` on its node. */
export declare function remove_member(request: { member: string }): Promise<void>;

/** Says whether the store can do without these members: throws what would keep them. Removes nothing. */
export declare function test_removal(request: { members: string[] }): Promise<void>;

/** The whole store as it is now, for `restore`. */
export declare function snapshot(request: { consistency?: Consistency }): AsyncGenerator<Uint8Array, void, void>;

/** Fills a new store that nobody has written to, and that has one member. Gives its revision. */
export declare function restore(snapshot: AsyncIterable<Uint8Array>): Promise<{ revision: number }>;

/**
 * Founds the store of a cluster, if there is none. Machines without others do that by themselves.
 */
export declare function found(): Promise<void>;

/** For members: who this one is, which store it belongs to, whom it follows, and whether its disk is nearly full. */
export declare function identify(): Promise<{ member?: string; group?: string; leader?: string; is_full?: boolean }>;

/** For members: messages of the consensus protocol. */
export declare function deliver(batches: AsyncIterable<Uint8Array[]>): Promise<void>;

/** For members: takes commands into the log, if this member leads in this term. Answers when they are applied. */
export declare function submit(
  request: { term: number; first_open: number; commands: Uint8Array[] },
): Promise<(Uint8Array | null)[]>;

/** For members: keeps leases alive, if this member leads. Gives the milliseconds of each; 0 if it has ended. */
export declare function keep_leases(leases: number[]): Promise<number[]>;

/** For members: a new one wants to belong to the group. */
export declare function join(request: { member: string }): Promise<void>;
