import type { Keep, Spread } from "../../service/agent_api/mod.ts";
import { type Conditions, SECOND } from "../../base/mod.ts";

/**
 * A random id of 16 hexadecimal digits for one version of a `CodeRecord` or `SizeRecord`. Unlike version numbers, ids
 * do not collide.
 */
export type VersionId = string;

/** A version's position in the history of its record. */
export interface Lineage {
  readonly id: VersionId;
  /** The version that the writer replaced; `NO_VERSION` for the first. */
  readonly parent: VersionId;
  /** The parent's generation plus one. */
  readonly generation: number;
}

/** Stands for no version. */
export const NO_VERSION: VersionId = "0".repeat(16);

/** One version of a service's code. */
export interface Release {
  /** The id of the code record that introduced this release. */
  readonly id: VersionId;
  readonly number: number;
  /** SHA-256 of the package. */
  readonly package: string;
  readonly species: string;
  /** SHA-256 of the sealed environment and secrets, which travel beside the record; undefined for none. */
  readonly settings: string | undefined;
  /**
   * The number of the release whose code and variables this release reuses, after a rollback or a change of secrets;
   * otherwise 0.
   */
  readonly again: number;
  readonly createdAtMs: number;
  /**
   * The numbers of the releases of other API versions (species) that run beside this one. See old_species.ts.
   * @default none
   */
  readonly beside?: readonly number[] | undefined;
}

/** The replicated record of a service's releases and roll-out state. Its `subject` is the service's name. */
export interface CodeRecord extends Lineage {
  readonly kind: "code";
  /**
   * The roll-out state. "rolling": `releases[0]` is rolling out and may still fail. "undone": the newest release has
   * failed and was removed from `releases`.
   */
  readonly phase: "rolling" | "done" | "undone" | "removed";
  /** The release history, newest first. Empty for a removed service, and if the first release failed. */
  readonly releases: readonly Release[];
  /** The highest release number assigned so far. */
  readonly lastNumber: number;
  /** How long each node watches the new release beside the old one. */
  readonly observeMs: number;
  /** The share of the cluster's calls that the new release gets for `observeMs`. See canary.ts. @default no canary */
  readonly canary?: number | undefined;
  /** The node on which the release failed, and the truncated reason. Set only in phase "undone". */
  readonly failure: { readonly node: string; readonly reason: string } | undefined;
}

/**
 * A placement pin from `cell move`: the node gets this many replicas before other nodes get any. With 0, the node ranks
 * last.
 */
export interface Move {
  readonly node: string;
  readonly replicas: number;
}

/** The default time to wait for a missing node before its replicas are replaced. */
export const DEFAULT_REPLACE_AFTER_MS = 30 * SECOND;

/**
 * The replicated record of a service's replica count, placement and scaling settings. Its `subject` is the service's
 * name.
 */
export interface SizeRecord extends Lineage, Conditions {
  readonly kind: "size";
  readonly keep: Keep;
  readonly spread: Spread;
  /** How long to wait for a missing node before its replicas are replaced; Infinity for never. */
  readonly replaceAfterMs: number;
  /** Whether a user has given `replace_after`. */
  readonly isReplaceAfterSet: boolean;
  /** Whether a stored record encodes the default `replaceAfterMs` as "never". A node that re-signs it keeps those bytes. */
  readonly isNeverOnWire: boolean;
  readonly moves: readonly Move[];
  /**
   * An id that changes with each `cell move` and each change of the placement conditions. `NO_VERSION` if an earlier
   * version of Cell wrote the record.
   */
  readonly movesId: VersionId;
  /** The minimum number of replicas in the whole cluster. */
  readonly minReplicas: number | undefined;
  readonly maxReplicas: number | undefined;
  readonly idleMs: number | undefined;
  /**
   * Whether the service is stopped. A deploy starts a stopped service. So if a deploy wrote this record (it then has
   * the release's id), the flag applies only if that release fails and is undone.
   */
  readonly isStopped: boolean;
  /** The number of `cell restart` commands so far. Each node replaces its instances when the number changes. */
  readonly restarts: number;
  /** Whether `cell scale` has fixed the replica count, overriding the autoscaler. */
  readonly isFixed: boolean;
  /** The autoscaler's policy, in its own encoding; empty for none. */
  readonly policy: Uint8Array;
  /** Set while the release that came with these settings is rolling out. Holds the settings to restore if it fails. */
  readonly trial?: SizeTrial | undefined;
}

/** Whether a service has one replica at most, and so one set of files. */
export function isSingle({ keep }: Pick<SizeRecord, "keep">): boolean {
  return keep === "exactly-one" || (typeof keep === "number" && keep <= 1);
}

/** A service's replica count, placement and scaling settings: the content of a `SizeRecord`. */
export type Sizing = Omit<SizeRecord, "kind" | keyof Lineage>;

/**
 * Links a service's new settings to the release that was deployed with them, so that both are rolled back together. See
 * size_trial.ts.
 */
export interface SizeTrial {
  readonly release: VersionId;
  /** The replica count or mode (`keep`) that applies once the release has rolled out successfully. */
  readonly keep: Keep;
  /** The settings to restore if the release fails. `isStopped` and `restarts` are not restored. */
  readonly before: Sizing;
  /**
   * The node that ran the service's single replica before this release. The replica returns there if the release fails.
   * Undefined if the release begins to copy that node's files, since the replica then stays with their last owner.
   */
  readonly home: string | undefined;
}

/** A node's signed description of itself, which decides the services that may be placed on it. The subject is empty. */
export interface NodeSpec {
  readonly kind: "node";
  readonly region: string;
  readonly zone: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly capacity: number;
  /** The names or ids of the nodes whose records this node applies, or "*" for all. */
  readonly managers: readonly string[];
  readonly isDrained: boolean;
  readonly preset: string;
  /**
   * The node's X25519 public key, with which other nodes encrypt service settings for it. Empty if the node has no key.
   */
  readonly sealKey: Uint8Array;
}

/** A node's attempt to start a release that it does not run yet. */
export interface Attempt {
  readonly release: VersionId;
  /**
   * The attempt's state. "skipped" is a problem of the node, "failed" a problem of the code, and "standby" means ready
   * except for the lease.
   */
  readonly state: "starting" | "standby" | "skipped" | "failed";
  /** Why the attempt is in this state, for people. Empty if there is nothing to say beyond `hook`. */
  readonly reason: string;
  /**
   * The progress of the release's `before_release`. While the attempt is starting, the hook is "due" on this node,
   * "awaited" from another node, or "done". The codec sets "failed" if the hook is why the attempt has failed. For
   * "owed", see `HOOK_OWED`.
   */
  readonly hook?: "due" | "awaited" | "done" | "failed" | "owed" | undefined;
}

/**
 * A node's report for a stopped service whose `before_release` has not run yet. It names no release, so it blocks
 * no roll-out.
 */
export const HOOK_OWED: Attempt = { release: NO_VERSION, state: "standby", reason: "", hook: "owed" };

/** A node's report on its copy of a service's data. Placement uses it, but only the store decides ownership. */
export interface CopyHint {
  /** The ownership epoch that the copy belongs to: an integer up to 2^53. */
  readonly epoch: number;
  /**
   * - "owner": the node owns the data, or owned it last and may go on.
   * - "ready": its copy may take over.
   * - "behind": it may not.
   * - "detached": the last owner has since run the service without `[cell.data]`.
   */
  readonly state: "owner" | "ready" | "behind" | "detached";
}

/**
 * A node's signed report on the local state of a service. The subject is the service; the record kind is named
 * `holding`.
 */
export interface NodeStatus {
  readonly kind: "holding";
  /** Whether the node currently has the service. False once it has given the service up. */
  readonly isHeld: boolean;
  /** The id of the node's active release; `NO_VERSION` if it has none, or only a node's own service. */
  readonly release: VersionId;
  /** The number of the active release; 0 for none. */
  readonly number: number;
  readonly attempt: Attempt | undefined;
  /** The id of the `SizeRecord` (the service's settings) that the node has applied. */
  readonly size: VersionId;
  /** The number of `cell restart` commands (`SizeRecord.restarts`) that the node has carried out. */
  readonly restarts: number;
  /**
   * The number of replicas that the placement assigns to the node, excluding those added by the autoscaler or on behalf
   * of failing nodes.
   */
  readonly share: number;
  readonly replicas: number;
  readonly up: number;
  /** Whether all its replicas answer, sleep or are stopped as asked, and nothing is being replaced. */
  readonly isSettled: boolean;
  /** Whether the node is unsettled only because instances are ending, as after scaling in. */
  readonly isDraining: boolean;
  /**
   * Whether the node considers its replicas surplus. No node stops its instances in favour of a node that is also
   * leaving.
   */
  readonly isLeaving: boolean;
  readonly hasLease: boolean;
  readonly hasData: boolean;
  /** Whether the node has the service's only or most recent files, and no user has chosen to abandon them. */
  readonly isDataWanted: boolean;
  /** Whether the service is deployed directly on this node instead of being kept by the cluster. */
  readonly isByHand: boolean;
  /**
   * Whether the cluster-wide service replaced a node's own service on this node. If its first release was rolled
   * back: whether that deployment still exists.
   */
  readonly isTakenOver: boolean;
  /**
   * Whether the placement has chosen the node again after a `cell move` took the service off it. Its files then affect
   * placement again.
   */
  readonly isBack: boolean;
  /** The `SizeRecord.movesId` at the time when `isBack` was set, so that a later move invalidates `isBack`. */
  readonly movesId: VersionId;
  /** The node that had the service's data when this node started the service without it; empty for none. */
  readonly emptyAfter: string;
  /** When the node got the service, or when its files became unused, by the node's own clock. */
  readonly sinceMs: number;
  readonly copy?: CopyHint | undefined;
  /** The `movesId` of the last completed move that brought the service here. Set only on a node with a data copy. */
  readonly arrivedBy?: VersionId | undefined;
}

/** The status of a service on a node that has neither its instances nor its files. */
export const EMPTY_STATUS: NodeStatus = {
  kind: "holding",
  isHeld: false,
  release: NO_VERSION,
  number: 0,
  attempt: undefined,
  size: NO_VERSION,
  restarts: 0,
  share: 0,
  replicas: 0,
  up: 0,
  isSettled: false,
  isDraining: false,
  isLeaving: false,
  hasLease: false,
  hasData: false,
  isDataWanted: false,
  isByHand: false,
  isTakenOver: false,
  isBack: false,
  movesId: NO_VERSION,
  emptyAfter: "",
  sinceMs: 0,
};

/** Records a change that lost to a concurrent change of the same version. The subject is the service. */
export interface Conflict {
  readonly kind: "code-conflict" | "size-conflict";
  /** The id of the winning version. The conflict is shown while that version is current. */
  readonly winner: VersionId;
  /** The name of the node that wrote the losing change. */
  readonly node: string;
  readonly change: string;
  readonly atMs: number;
}

/**
 * A small signed message about a service that a node gossips for another part of the agent, such as the autoscaler's
 * load report. It is never stored on disk.
 */
export interface Note {
  readonly kind: "note";
  /** The note's content. An empty array withdraws the note. */
  readonly bytes: Uint8Array;
}

/** One change of a secret: a reference to its new value, or its removal. */
export interface SecretValue {
  /**
   * The time of the change, which orders the changes of one secret. A release that has this value lists the same time
   * as `setAtMs`.
   */
  readonly atMs: number;
  /**
   * The hash of the encrypted release settings that contain the secret's new value; undefined if the secret was
   * removed.
   */
  readonly settings: string | undefined;
  /**
   * Whether the secret may be added to a release that lacks it. False only in a stored record from a cluster whose
   * oldest node could remove a secret without a record.
   */
  readonly mayAdd: boolean;
}

/** One node's last change of one secret. The subject is derived from the service, the secret's name and the node. */
export interface SecretRecord {
  readonly kind: "secret";
  /** The id of the release with which this change of the secret was rolled out. */
  readonly release: VersionId;
  /** The state of that release's roll-out, as last recorded by any node. */
  readonly phase: "rolling" | "undone" | "done";
  readonly service: string;
  /** Distinguishes the service from removed services of the same name. See `lifeOf`. */
  readonly life: number;
  readonly name: string;
  readonly value: SecretValue;
  /**
   * The node's previous change of this secret. It applies while `release` is rolling out, and if that release is
   * undone.
   */
  readonly earlier: SecretValue | undefined;
}

/** A service's claim to a host and path. */
export interface SiteClaim {
  readonly service: string;
  /** The claimed host name, or ":PORT". Empty in a claim that only announces that the service serves HTTP. */
  readonly host: string;
  readonly path: string;
  /** The URL path at which the service's RPC methods are published; empty for none. */
  readonly methods: string;
  readonly isKept: boolean;
}

/**
 * The replicated record of a service's claim to an HTTP host and path, written by a node that has the service. The
 * subject is derived from the service, the node, the host and the path.
 */
export interface SiteRecord extends SiteClaim {
  readonly kind: "site";
  /** When the service first made the claim, on any node. */
  readonly sinceMs: number;
  readonly isWithdrawn: boolean;
}

/**
 * Records which application a service belongs to, and the service's state before a deploy of that application, for a
 * rollback. The subject is derived from the service and `isPending`.
 */
export interface AppRecord {
  readonly kind: "app";
  readonly service: string;
  /** The application's name. Empty in a pending record whose deploy has ended. */
  readonly app: string;
  readonly isPending: boolean;
  /** Distinguishes the service from removed services of the same name. See `lifeOf`. */
  readonly life: number;
  /**
   * The deploy's finish time, always greater than the previous deploy's; 0 if the deploy did not change the service. A
   * pending record has 0, or the value of the interrupted deploy that it continues.
   */
  readonly deploy: number;
  readonly step: number;
  /** The number of the release before the deploy; 0 for none. */
  readonly release: number;
  /** The settings before the deploy; undefined if it has not changed them. */
  readonly sizing: Sizing | undefined;
}

/**
 * A node's statement of a named type, which other nodes store and forward even if they do not know the type. The
 * subject is one of the writer's slots. See extensions.ts.
 */
export interface ExtensionRecord {
  readonly kind: "extension";
  readonly type: string;
  /** The version of the payload's format, from 0 to 255. Each type counts for itself. */
  readonly version: number;
  /** The statement's subject, such as a service. A node has one statement for each type and key. */
  readonly key: string;
  /** When the writer made the statement. Unlike the record's clock, it stays when the record is refreshed. */
  readonly atMs: number;
  /** Empty if the statement is withdrawn. */
  readonly payload: Uint8Array;
}

/** The content of a record. */
export type RecordBody =
  | CodeRecord
  | SizeRecord
  | NodeSpec
  | NodeStatus
  | Conflict
  | Note
  | SecretRecord
  | SiteRecord
  | AppRecord
  | ExtensionRecord;

/** The kind of a record. */
export type RecordKind = RecordBody["kind"];

/** A node that has written or signed a record. */
export interface Author {
  readonly id: string;
  readonly name: string;
}

/** A record with its signature checked. */
export interface Signed<Body extends RecordBody = RecordBody> {
  readonly subject: string;
  /**
   * A hybrid logical clock: the writer's time in milliseconds since 1970, but always above the clock of the replaced
   * record.
   */
  readonly clock: number;
  /**
   * The node on which the command ran, for code and size records only. Unchanged when another node re-signs the record.
   */
  readonly author: Author | undefined;
  readonly body: Body;
  /** The number of times the record was re-signed. */
  readonly endorsements: number;
  /** The id of the node that signed it. */
  readonly writer: string;
  /** The record's complete wire encoding. */
  readonly bytes: Uint8Array;
}
