import type { Keep, Spread } from "../../../service/agent_api/mod.ts";
import { SECOND } from "../../../base/mod.ts";

/** 16 hexadecimal digits, chosen at random: names one version of a service's code or size, also where numbers collide. */
export type VersionId = string;

/** The place of a version among those before it. */
export interface Lineage {
  readonly id: VersionId;
  /** The version that the writer replaced; `NO_VERSION` for the first. */
  readonly parent: VersionId;
  /** One more than the parent's. */
  readonly generation: number;
}

/** Stands for no version. */
export const NO_VERSION: VersionId = "0".repeat(16);

/** One version of a service's code. */
export interface Release {
  /** That of the code record which brought it. */
  readonly id: VersionId;
  readonly number: number;
  /** SHA-256 of the package. */
  readonly package: string;
  readonly species: string;
  /** SHA-256 of the sealed environment and secrets, which travel beside the record; undefined for none. */
  readonly settings: string | undefined;
  /** The release whose code and variables a rollback or a change of secrets repeats; 0 for none. */
  readonly again: number;
  readonly createdAtMs: number;
  /** The numbers of the releases of other species that run beside it. See old_species.ts. @default none */
  readonly beside?: readonly number[] | undefined;
}

/** The code that a service runs. The subject is the service. */
export interface CodeRecord extends Lineage {
  readonly kind: "code";
  /** "rolling": `releases[0]` is on trial. "undone": it has failed and is gone from `releases`. */
  readonly phase: "rolling" | "done" | "undone" | "removed";
  /** Newest first. Empty for a removed service, and when the first release was undone. */
  readonly releases: readonly Release[];
  /** The highest number that was given out. */
  readonly lastNumber: number;
  /** How long each node watches the new release beside the old one. */
  readonly observeMs: number;
  /** The share of the cluster's calls that the new release gets for `observeMs`. See canary.ts. @default no canary */
  readonly canary?: number | undefined;
  /** Of "undone": the node where the release failed, and the beginning of its reason. */
  readonly failure: { readonly node: string; readonly reason: string } | undefined;
}

/** The result of `cell move` for one node: it gets this many replicas first. With 0 it has the lowest score. */
export interface Move {
  readonly node: string;
  readonly replicas: number;
}

/** How long a missing node is waited for where no user says. */
export const DEFAULT_REPLACE_AFTER_MS = 30 * SECOND;

/** How many replicas a service has, and where. The subject is the service. */
export interface SizeRecord extends Lineage {
  readonly kind: "size";
  readonly keep: Keep;
  readonly spread: Spread;
  readonly where: readonly string[];
  /** Infinity for never. */
  readonly replaceAfterMs: number;
  /** Whether a user has given `replace_after`. */
  readonly isReplaceAfterSet: boolean;
  /** Whether the record says "never" in place of the default, so that nodes of an earlier release wait for files too. */
  readonly isNeverOnWire: boolean;
  readonly moves: readonly Move[];
  /** Changes with each move and with the conditions. `NO_VERSION` in a record that an earlier release has written. */
  readonly movesId: VersionId;
  /** Of the whole cluster. */
  readonly minReplicas: number | undefined;
  readonly maxReplicas: number | undefined;
  readonly idleMs: number | undefined;
  /** A record with the id of a release is stopped only without that release: a deploy ends a stop unless it is undone. */
  readonly isStopped: boolean;
  /** Counts `cell restart`: a replica node replaces its instances when it changes. */
  readonly restarts: number;
  /** Whether `cell scale` has fixed the number against the autoscaler. */
  readonly isFixed: boolean;
  /** The autoscaler's policy, in its own encoding; empty for none. */
  readonly policy: Uint8Array;
  /** Set while the settings depend on the outcome of a release. */
  readonly trial?: SizeTrial | undefined;
}

/** The settings in a size record. */
export type Sizing = Omit<SizeRecord, "kind" | keyof Lineage>;

/** Ties the settings of a size record to the release that they came with. See size_trial.ts. */
export interface SizeTrial {
  readonly release: VersionId;
  /** `keep` once the release has passed. */
  readonly keep: Keep;
  /** The settings that come back if it fails. `isStopped` and `restarts` do not. */
  readonly before: Sizing;
  /** The node of the single replica under `before`. */
  readonly home: string | undefined;
}

/** A node's signed statement of which services it takes. The subject is empty. */
export interface NodeSpec {
  readonly kind: "node";
  readonly region: string;
  readonly zone: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly capacity: number;
  /** Names or ids of the writers that it obeys, or "*". */
  readonly managers: readonly string[];
  readonly isDrained: boolean;
  /** False for an earlier release of Cell, which neither waits for files nor merges secrets. */
  readonly guardsData: boolean;
  readonly preset: string;
  /** Its X25519 public key, for which settings are sealed; empty for none. */
  readonly sealKey: Uint8Array;
}

/** A node's try of a release that it does not run yet. */
export interface Attempt {
  readonly release: VersionId;
  /** "skipped" is the node's trouble, "failed" the code's. "standby": all is ready but the lease. */
  readonly state: "starting" | "standby" | "skipped" | "failed";
  readonly reason: string;
}

/** A node's report on its copy of a service's data. Placement uses it, but only the store decides ownership. */
export interface CopyHint {
  /** A whole number up to 2^53. */
  readonly epoch: number;
  /**
   * - "owner": the node owns the data, or owned it last and may go on.
   * - "ready": its copy may take over.
   * - "behind": it may not.
   * - "detached": the last owner has since run the service without `[cell.data]`.
   */
  readonly state: "owner" | "ready" | "behind" | "detached";
}

/** A node's signed report of what it has of a service. The subject is the service; the record's kind is named `holding`. */
export interface NodeStatus {
  readonly kind: "holding";
  /** False once the node has given the service up. */
  readonly isHeld: boolean;
  /** The release that is active there; `NO_VERSION` for none, and for one that was deployed by hand. */
  readonly release: VersionId;
  /** Its number; 0 for none. */
  readonly number: number;
  readonly attempt: Attempt | undefined;
  /** The version of the size record that the node has carried out. */
  readonly size: VersionId;
  /** `restarts` of that record. */
  readonly restarts: number;
  /** The replicas that placement gives the node, without the autoscaler's and without substitutes. */
  readonly share: number;
  readonly replicas: number;
  readonly up: number;
  /** Whether all its replicas answer, sleep or are stopped as asked, and nothing is being replaced. */
  readonly isSettled: boolean;
  /** Whether it takes itself for surplus. No node ends its instances for the sake of one that is leaving, too. */
  readonly isLeaving: boolean;
  readonly hasLease: boolean;
  readonly hasData: boolean;
  /** Whether the files are the service's only ones or its last ones, and no user has said to leave them. */
  readonly isDataWanted: boolean;
  /** Whether a name that the cluster does not keep is deployed here. */
  readonly isByHand: boolean;
  /** Whether the name was deployed here by hand. After an undone first release: whether it still is. */
  readonly isTakenOver: boolean;
  /** Whether placement has chosen the node although a move had emptied it. Its data counts again then. */
  readonly isBack: boolean;
  /** `movesId` of the size record under which the node is back. */
  readonly movesId: VersionId;
  /** The node whose data this one started without; empty for none. */
  readonly emptyAfter: string;
  /** Since when the node has the service, or since when its files are not in use, by its own clock. */
  readonly sinceMs: number;
  readonly copy?: CopyHint | undefined;
  /** Of a node with a copy: `movesId` of the last move that has brought the service here. That move is over. */
  readonly arrivedBy?: VersionId | undefined;
}

/** The status of a node that has nothing. */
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

/** A version that lost against another one with the same past. The subject is the service. */
export interface Conflict {
  readonly kind: "code-conflict" | "size-conflict";
  /** The conflict is shown while this version is the current one. */
  readonly winner: VersionId;
  /** The name of the node that wrote the loser. */
  readonly node: string;
  readonly change: string;
  readonly atMs: number;
}

/** A node's signed note on a service for another part of the agent, such as its demand. It is never stored on a disk. */
export interface Note {
  readonly kind: "note";
  /** Empty takes the note back. */
  readonly bytes: Uint8Array;
}

/** What a secret was set to, or that it was removed. */
export interface SecretValue {
  /** Orders the changes of one secret. It is the `setAtMs` that a release lists with the value. */
  readonly atMs: number;
  /** The hash of settings that have the value; undefined for a removal. */
  readonly settings: string | undefined;
  /** Whether every member wrote such records at the time, so that none can have removed the secret without one. */
  readonly mayAdd: boolean;
}

/** One node's last change of one secret. The subject is derived from the service, the secret's name and the node. */
export interface SecretRecord {
  readonly kind: "secret";
  /** The release that brought the change. */
  readonly release: VersionId;
  /** How its roll-out has ended, as far as a node has marked it. */
  readonly phase: "rolling" | "undone" | "done";
  readonly service: string;
  /** See `lifeOf`. */
  readonly life: number;
  readonly name: string;
  readonly value: SecretValue;
  /** The node's change before, which counts while this one is on trial or undone. */
  readonly earlier: SecretValue | undefined;
}

/** A service's claim to a host and path. */
export interface SiteClaim {
  readonly service: string;
  /** Empty in the claim that only says that the service speaks HTTP. */
  readonly host: string;
  readonly path: string;
  /** The path of the typed methods; empty for none. */
  readonly methods: string;
  readonly isKept: boolean;
}

/** A claim of a service on the writer's node. The subject is derived from the service, the node, the host and the path. */
export interface SiteRecord extends SiteClaim {
  readonly kind: "site";
  /** When the service first made the claim, on any node. */
  readonly sinceMs: number;
  readonly isWithdrawn: boolean;
}

/** A service's part in a deploy of its application. The subject is derived from the service and `isPending`. */
export interface AppRecord {
  readonly kind: "app";
  readonly service: string;
  /** Empty once a pending deploy is over. */
  readonly app: string;
  readonly isPending: boolean;
  /** See `lifeOf`. */
  readonly life: number;
  /** When the deploy finished, and later than the one before; 0 if it is pending or has not changed the service. */
  readonly deploy: number;
  readonly step: number;
  /** The number of the release before the deploy; 0 for none. */
  readonly release: number;
  /** The settings before the deploy; undefined if it has not changed them. */
  readonly sizing: Sizing | undefined;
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
  | AppRecord;

/** A node that has written or signed a record. */
export interface Author {
  readonly id: string;
  readonly name: string;
}

/** A record with its signature checked. */
export interface Signed<Body extends RecordBody = RecordBody> {
  readonly subject: string;
  /** The hybrid clock: the writer's time in milliseconds since 1970, and above that of the record which it replaced. */
  readonly clock: number;
  /** Of code and size: the node of the command. It stays when another node signs the record anew. */
  readonly author: Author | undefined;
  readonly body: Body;
  /** How often it was signed anew. */
  readonly endorsements: number;
  /** The id of the node that signed it. */
  readonly writer: string;
  /** The whole record as it travels. */
  readonly bytes: Uint8Array;
}
