import type { Author, CodeRecord, Move, NodeStatus, Release, Signed, SizeRecord, VersionId } from "./record_types.ts";
import { place, type Sha256 } from "./placement.ts";
import type { RecordStore } from "./record_store.ts";
import type { MemberNode } from "./fleet_membership.ts";

/** The inputs from which placement plans are computed. */
export interface PlanContext {
  readonly records: RecordStore;
  readonly membership: ReadonlyMap<string, MemberNode>;
  readonly sha256: Sha256;
  /** The current time, by the monotonic clock. */
  readonly nowMs: number;
  /** Whether only bundles reach a node. It changes messages and refusals, and never a plan. */
  readonly hasBundles?: ((node: string) => boolean) | undefined;
}

/** The inputs of a choice that one node makes for all. */
export interface ChoiceContext extends PlanContext {
  /** See `NodeAbsences`. Nodes may disagree about it. */
  staysUp(node: MemberNode): boolean;
}

/** A node's status of a service. */
export interface Report {
  readonly node: MemberNode;
  readonly status: NodeStatus;
  /** Whether the node is live and has published this status since its agent started. */
  readonly isFresh: boolean;
}

/** The nodes that each writer has listed for one service, by the writer's id. */
export type IntermittentCopies = ReadonlyMap<string, readonly string[]>;

/** The desired state of a service. */
export interface DesiredState {
  readonly service: string;
  readonly code: CodeRecord;
  readonly size: SizeRecord;
  /**
   * The authors and signers of the code and size records. A node runs the service only if it accepts all of them as
   * managers.
   */
  readonly authors: readonly Author[];
  /** The replicas that the autoscaler adds, by node. They apply only if `size.keep` is a number and is not fixed. */
  readonly extras?: ReadonlyMap<string, number> | undefined;
  /** The live nodes that were chosen for the service but have not responded. */
  readonly silent?: ReadonlySet<string> | undefined;
  /** The copies of its data that their owners have found to come and go. */
  readonly intermittent?: IntermittentCopies | undefined;
  /** This node's id while it stands in for a node that cannot get the lease. See `StandInWatch`. */
  readonly standIn?: string | undefined;
}

/** The placement of a service with `[cell.data]`, computed from the nodes' reports on their data copies. */
export interface CopyPlan {
  /**
   * The live nodes whose data copy is current enough to run the service, best first. If there is none, the service
   * waits.
   */
  readonly candidates: readonly MemberNode[];
  /** The live node to which `cell move` is moving the service. Undefined once the service has run there. */
  readonly target: MemberNode | undefined;
  /** Whether the service will move off its current node as soon as another node's data copy is ready. */
  readonly isMoving: boolean;
}

/** Where a service shall run, and which release. Nodes with the same records and members make the same plan. */
export interface Plan extends DesiredState {
  /** The statuses of the nodes that have or had the service, by node id. */
  readonly reports: ReadonlyMap<string, Report>;
  /** The replicas of each chosen node, in the order of placement. One node has 0 when the service is scaled to 0. */
  readonly shares: ReadonlyMap<string, number>;
  /**
   * The replica count of each chosen node, excluding replicas added by the autoscaler or on behalf of `stranded` nodes.
   */
  readonly ownShares: ReadonlyMap<string, number>;
  /** The desired number of replicas in the whole cluster. */
  readonly wanted: number;
  /**
   * The chosen nodes that have no instance up, and fail to start one or do not respond. Other nodes run their replicas
   * meanwhile.
   */
  readonly stranded: readonly string[];
  /** The ids of the chosen nodes that are alive, in the order of placement. */
  readonly live: readonly string[];
  /** The nodes that were eligible for placement. */
  readonly candidates: readonly MemberNode[];
  readonly pins: readonly Move[];
  /** The node with the only files of a service. All its replicas run there, or wait for it. */
  readonly dataNode: MemberNode | undefined;
  /** The placement by data copies, for a service with `[cell.data]`. Set instead of `dataNode`. */
  readonly copies: CopyPlan | undefined;
  /** The release that is rolling out and can still be undone; undefined once it has failed. */
  readonly trial: Release | undefined;
  /** Whether the release on trial is a rollback. See rollback_trial.ts. */
  readonly isRollback: boolean;
  /** The plan to restore if the release on trial fails; undefined unless that release also changed the settings. */
  readonly before: Plan | undefined;
  /** The report of the node on which the trial release failed. Set only until the code record is marked "undone". */
  readonly failure: Report | undefined;
  /** The releases that have not failed, newest first. The first is the release to run. */
  readonly releases: readonly Release[];
  /** The next time at which the wait for a missing node ends. */
  readonly nextAtMs: number;
}

/** The part of a plan that says which nodes run the service. */
export type Placement = Omit<
  Plan,
  keyof DesiredState | "reports" | "trial" | "isRollback" | "before" | "failure" | "releases"
>;

/** The signer of a record, then its author if that is another node. Only the signer vouches for the author's name. */
export function authorsOf({ writer, author }: Signed, records: RecordStore): Author[] {
  const signer = { id: writer, name: records.nameOf(writer) };
  return author === undefined || author.id === writer ? [signer] : [signer, author];
}

/** A node's part of a cluster-wide bound, such as `--min`. It is shared out like the replicas. */
export function partOf({ service, size, pins, candidates }: Plan, count: number, node: string, sha256: Sha256): number {
  const rules = { service, spread: size.spread, pins, isOnePerNode: size.isOnePerNode };
  return place(rules, candidates, count, sha256).filter((id) => id === node).length;
}

/** Reports whether a node has reported holding the service since its agent started. */
export function isHeard(report: Report | undefined): boolean {
  return report?.isFresh === true && report.status.isHeld;
}

/** Reports whether a node runs `release`, and the release has passed its trial there. */
export function hasPassed(report: Report | undefined, release: Release | undefined): boolean {
  return report?.isFresh === true && report.status.isHeld && report.status.release === release?.id &&
    report.status.attempt?.release !== release.id;
}

/** Returns a node's attempt to start `release`; undefined if the attempt has not begun or has already succeeded. */
export function attemptOf(report: Report | undefined, release: Release | undefined): NodeStatus["attempt"] {
  const attempt = report?.isFresh ? report.status.attempt : undefined;
  return attempt?.release === release?.id ? attempt : undefined;
}

/** Whether surplus instances may end: each chosen node runs its share of the current release. */
export function areChosenUp(plan: Plan): boolean {
  const isStandby = (node: string) => attemptOf(plan.reports.get(node), plan.releases[0])?.state === "standby";
  return areChosenReady(plan) && !plan.shares.keys().some(isStandby);
}

/**
 * Whether an `exactly-one` lease may be handed over: each chosen node runs its replicas of the current release, or
 * lacks only the lease.
 */
export function areChosenReady({ shares, reports, releases: [release], size, stranded }: Plan): boolean {
  return shares.size > 0 && [...shares].every(([node, share]) => {
    if (stranded.includes(node)) return true;
    const report = reports.get(node);
    if (report === undefined || report.status.isLeaving || report.status.size !== size.id) return false;
    if (attemptOf(report, release)?.state === "standby") return true;
    return hasPassed(report, release) && report.status.isSettled && report.status.replicas >= share;
  });
}

/** Whether this is the id of the newest release, and it has failed. */
export function isUndoneRelease({ code, releases }: Pick<Plan, "code" | "releases">, id: VersionId): boolean {
  return id === code.id && releases[0]?.id !== id;
}

/** Returns the nodes that hold the service and have data files for it. */
export function nodesWithData({ reports }: Plan): MemberNode[] {
  return [...reports.values()].filter(({ status }) => status.isHeld && status.hasData).map(({ node }) => node);
}

/** Reports whether the release on trial is the service's first, which has no fallback. */
export function isFirstTrial({ trial, releases }: Plan): boolean {
  return trial !== undefined && releases.length === 1;
}

/** Returns the nodes' statuses of a service, by node id. The service need not be kept. */
export function reportsOf(service: string, { records, membership }: PlanContext): Map<string, Report> {
  const reports = new Map<string, Report>();
  for (const { writer, clock, body } of records.table.group("holding", service)) {
    const node = membership.get(writer);
    if (node === undefined) continue;
    reports.set(writer, { node, status: body, isFresh: node.isLive && clock >= node.startedAtMs });
  }
  // Ignore the files of a data copy from an earlier ownership epoch. They are merely stale, and have not diverged.
  const epoch = highestEpoch(reports.values());
  for (const [id, report] of reports) {
    if ((report.status.copy?.epoch ?? epoch) === epoch) continue;
    reports.set(id, { ...report, status: { ...report.status, hasData: false } });
  }
  return reports;
}

/**
 * Returns the highest ownership epoch that any node reports for its copy of a service's data; -Infinity if none has a
 * copy.
 */
export function highestEpoch(reports: Iterable<Report>): number {
  return Math.max(...[...reports].flatMap(({ status }) => status.copy?.epoch ?? []));
}
