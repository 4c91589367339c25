import { hasPathChanged, type Labels, MINUTE, programsIn, SECOND, UPGRADING_LABEL } from "../../base/mod.ts";
import type { FleetState } from "./fleet_state.ts";
import { RecordEndorser } from "./record_endorser.ts";
import { DataReturn, type DataReturnOptions } from "./data_return.ts";
import { PUBLIC_LABEL } from "./first_data_node.ts";
import { Extensions } from "./extensions.ts";
import { INTERMITTENT_COPIES, publishIntermittentCopies, readIntermittentCopies } from "./intermittent_copies.ts";
import { NodeAbsences } from "./node_absences.ts";
import { EMPTY_STATUS, type NodeSpec, type NodeStatus, type RecordBody, type Signed } from "./record_types.ts";
import { PlacementView } from "./placement_view.ts";
import { PlanPauses } from "./plan_pauses.ts";
import { markOutcome } from "./secret_changes.ts";
import { reportOf, type ServiceStatusReport } from "./service_status_report.ts";
import { RecordStore, REFRESH_MS, type StoredEntry, UNHELD_REFRESH_MS } from "./record_store.ts";
import { type FleetWire, RecordSpreader } from "./record_spreader.ts";
import { type FleetMember, type MemberNode, membershipOf, obeys } from "./fleet_membership.ts";
import type { ChoiceContext, Plan } from "./service_plan.ts";
import { desiredStateOf, planOf } from "./service_planner.ts";
import { fitsIntoRecord, hasAuthor, isRecordSubject, isSameBody, serviceOf } from "./signed_record.ts";
import { type ReconcilerOptions, ServiceReconciler, unheldStatus } from "./service_reconciler.ts";
import { SettingsRepair } from "./settings_repair.ts";
import type { LocalState } from "./supervisor_interface.ts";
import { SilentOwnerWatch, type SilentOwnerWatchOptions } from "./silent_owner_watch.ts";
import { SuspectOwnerWatch, type SuspectOwnerWatchOptions } from "./suspect_owner_watch.ts";
import type { FleetKeys } from "./writer_certificates.ts";

/**
 * The work limit of one `tick`, in placement scores computed (one per service and node); it takes 1 to 2 ms. Each
 * service also counts `SCORES_PER_SERVICE`.
 */
export const SCORES_PER_TICK = 1500;
const SCORES_PER_SERVICE = 50;
const SWEEP_MS = 10 * MINUTE;
/** How often a node checks whether the external programs that the cluster's services need are installed. */
const PROGRAMS_POLL_MS = 10 * SECOND;

/** The dependencies of a `FleetCore`. It does no I/O except through them. */
export interface FleetCoreOptions
  extends
    Omit<ReconcilerOptions, "requestReconcile" | "serviceCount">,
    SilentOwnerWatchOptions,
    SuspectOwnerWatchOptions,
    DataReturnOptions {
  readonly keys: FleetKeys;
  readonly wire: FleetWire;
  /** The entries passed to `store` in earlier runs. */
  readonly stored: readonly StoredEntry[];
  /** This node's spec, except `isDrained`, which keeps its stored value. */
  readonly spec: Omit<NodeSpec, "kind" | "isDrained">;
  readonly members: readonly FleetMember[];
  /**
   * Whether this node joined an existing cluster. If so, it waits for other nodes' records before it acts. So does a
   * founder that knows other nodes.
   */
  readonly hasJoined: boolean;
  /** The services whose start is delayed until this node has finished waiting for other nodes' records. */
  readonly heldBack: readonly string[];
  /**
   * Returns the node labels that describe the machine's CPU and which of `programs` it lacks. Labels in `spec` override
   * them.
   */
  machineLabels(programs: readonly string[]): Labels;
  /** Whether this node has a public gateway. Call `requestReconcile` when this may have changed. */
  isPublic(): boolean;
  /** Whether `cell upgrade` may still put this node back. Call `requestReconcile` when that ends. @default never */
  readonly isUpgrading?: (() => boolean) | undefined;
  /** Whether only bundles reach a node. @default no node */
  readonly hasBundles?: (node: string) => boolean;
  /** See `Membership.healthScore`. */
  healthScore(): number;
  store(entry: StoredEntry): void;
  /** Called when a record is added or removed. */
  onRecord(record: Signed): void;
  /** Called when `nextAtMs` may have become earlier, so that the driver reschedules `tick`. */
  wake(): void;
  random(): number;
}

/**
 * One node's state machine of the fleet, the cluster's service scheduler. It stores and replicates the desired-state
 * records, and reconciles the local services with them.
 */
export class FleetCore implements FleetState {
  readonly records: RecordStore;
  readonly spreader: RecordSpreader;
  readonly extensions: Extensions;
  readonly placement: PlacementView = new PlacementView(this);
  readonly #reconcilers = new Map<string, ServiceReconciler>();
  readonly #returns = new Map<string, DataReturn>();
  readonly #endorser: RecordEndorser;
  readonly #repair: SettingsRepair;
  readonly #silentOwners: SilentOwnerWatch;
  readonly #suspectOwners: SuspectOwnerWatch;
  readonly #absences = new NodeAbsences();
  readonly #pauses = new PlanPauses();
  readonly #extras = new Map<string, ReadonlyMap<string, number>>();
  /** Services to reconcile, the longest waiting first. */
  readonly #due = new Set<string>();
  readonly #startedAtMs: number;
  #members: readonly FleetMember[] = [];
  #membership: ReadonlyMap<string, MemberNode> | undefined;
  #isAllDue = true;
  #publishedStates: Labels = {};
  #reconcilersAtMs = Infinity;
  #sweepAtMs: number;
  #programsAtMs = Infinity;

  constructor(private readonly options: FleetCoreOptions) {
    const { keys, sha256, wallMs, store } = options;
    this.#sweepAtMs = this.#startedAtMs = options.steadyMs();
    const onChange = (record: Signed, replaced?: Signed) => this.#onChange(record, replaced);
    const onWritten = (record: Signed) => this.spreader.tell(record);
    this.#endorser = new RecordEndorser(keys.self);
    this.#repair = new SettingsRepair(this, options);
    this.records = new RecordStore({ keys, sha256, wallMs, store, onChange, onWritten }, options.stored);
    const isManager = (id: string) => obeys(this.self, { id, name: this.records.nameOf(id) });
    this.extensions = new Extensions(this.records, { self: keys.self, sha256, wallMs, isManager });
    this.#silentOwners = new SilentOwnerWatch(this.records, options);
    this.#suspectOwners = new SuspectOwnerWatch(this.records, options);
    const hasOthers = options.hasJoined ||
      this.records.table.group("node", "").some(({ writer }) => writer !== keys.self);
    this.spreader = new RecordSpreader({
      ...options,
      records: this.records,
      hasOthers,
      refreshStatus: (name) => this.reconcileNow(name),
    });
    for (const service of options.heldBack) this.#due.add(service);
    this.#members = options.members.filter(({ id }) => id === keys.self);
    this.#publishSpec();
    this.setMembers(options.members);
  }

  /** When `tick` should next be called, by the monotonic clock. */
  get nextAtMs(): number {
    const isDue = this.#isAllDue || this.#due.size > 0;
    const plansAtMs = this.spreader.isListening ? Infinity : isDue ? -Infinity : this.#reconcilersAtMs;
    const ownersAtMs = Math.min(this.#silentOwners.nextAtMs, this.#suspectOwners.nextAtMs);
    const watchesAtMs = Math.min(ownersAtMs, this.#pauses.nextAtMs);
    return Math.min(this.spreader.nextAtMs, this.#sweepAtMs, this.#programsAtMs, watchesAtMs, plansAtMs);
  }

  /** All nodes by id, including this node. */
  get membership(): ReadonlyMap<string, MemberNode> {
    return this.#membership ??= membershipOf(this.#members, this.records, this.#startedAtMs);
  }

  get self(): MemberNode {
    return this.membership.get(this.options.keys.self)!;
  }

  /** The current inputs for computing placement plans. */
  get context(): ChoiceContext {
    return {
      hasBundles: this.options.hasBundles,
      records: this.records,
      membership: this.membership,
      sha256: this.options.sha256,
      nowMs: this.options.steadyMs(),
      staysUp: (node) => this.#absences.staysUp(node, this.options.steadyMs()),
    };
  }

  /** Returns the services that have a code record, including removed services. */
  names(): string[] {
    return [...this.records.table.subjects];
  }

  /** Like `names`, without the removed services. */
  keptNames(): string[] {
    return this.names().filter((name) => this.records.table.get("code", name)!.body.phase !== "removed");
  }

  /** Returns the placement plan of a service, or undefined if it has no records. */
  plan(service: string): Plan | undefined {
    const desired = desiredStateOf(service, this.records);
    const { context } = this;
    const reconciler = this.#reconcilers.get(service);
    const silent = reconciler?.tracker.silentAt(context.nowMs);
    const standIn = reconciler?.standInWatch.standIn;
    const intermittent = desired?.size.hasCopies ? readIntermittentCopies(this.extensions, service) : undefined;
    return desired && planOf({ ...desired, extras: this.#extras.get(service), silent, intermittent, standIn }, context);
  }

  /** Returns the user-facing status report for a plan. */
  report(plan: Plan): ServiceStatusReport {
    const { tracker } = this.#reconcilerOf(plan.service);
    const { context } = this;
    tracker.follow(plan, context.nowMs);
    return reportOf(plan, tracker, context);
  }

  /** Sets the member list, which includes this node. Call it whenever a member changes. */
  setMembers(members: readonly FleetMember[]): void {
    if (this.#suspectOwners.setMembers(members, this.options.steadyMs())) this.options.wake();
    const before = new Map(this.#members.map((member) => [member.id, member]));
    const isChanged = ({ id, name, isLive, startedAtMs }: FleetMember): boolean => {
      const known = before.get(id);
      return known?.isLive !== isLive || known.name !== name || known.startedAtMs !== startedAtMs;
    };
    const changed = members.filter(isChanged);
    const hasMoved = members.some(({ id, slowRttMs, isUnmeasured }) =>
      hasPathChanged(before.get(id)?.slowRttMs, slowRttMs) || isUnmeasured !== before.get(id)?.isUnmeasured
    );
    if (changed.length === 0 && members.length === before.size && !hasMoved) return;
    this.#members = members;
    this.#absences.setMembers(members, this.options.steadyMs(), this.options.healthScore());
    this.#membership = undefined;
    this.#isAllDue = true;
    const isPeer = ({ id, isLive }: FleetMember): boolean => isLive && id !== this.options.keys.self;
    this.spreader.setPeers(members.filter(isPeer).map(({ id }) => id), changed.filter(isPeer).map(({ id }) => id));
    this.options.wake();
  }

  /** Rechecks whether these nodes are still trusted as record writers, as after their removal. */
  distrust(nodes: Iterable<string>): void {
    for (const node of nodes) this.records.writers.review(node);
    this.records.sweep();
    this.#isAllDue = true;
    this.options.wake();
  }

  /** Schedules the reconciliation of a service, because something about it has changed on this node. */
  requestReconcile(service: string): void {
    this.#due.add(service);
    this.options.wake();
  }

  /** Brings this node's status of a service up to date at once. */
  reconcileNow(service: string): void {
    if (!this.spreader.isListening && isRecordSubject(service)) this.#step(service);
    this.options.wake();
  }

  /**
   * Before shutdown, reports to other nodes which services have data files or single-node deployments here, since a
   * service may have written its first file while it drained. Starts and stops no service.
   */
  handOver(done: () => void): void {
    const { host, keys } = this.options;
    const statuses = host.names().flatMap((service) => {
      const said = this.records.table.get("holding", service, keys.self)?.body;
      if (said?.isHeld && !said.hasData && host.hasData(service)) {
        this.records.write(service, { ...said, hasData: true });
      } else if (!this.records.table.subjects.has(service)) this.#tellOfUnkept(service, host.view(service));
      const record = this.records.table.get("holding", service, keys.self);
      return record !== undefined && (record.body.hasData || record.body.isByHand) ? [record] : [];
    });
    this.spreader.push(statuses.sort((one, other) => other.clock - one.clock), done);
  }

  /** Sets the replicas that the autoscaler adds to a service, by node. All nodes must compute the same values. */
  setExtras(service: string, extras: ReadonlyMap<string, number>): void {
    if (extras.size === 0) this.#extras.delete(service);
    else this.#extras.set(service, extras);
    this.requestReconcile(service);
  }

  /** Runs the work that is due, up to the limit for one tick. */
  tick(): void {
    const nowMs = this.options.steadyMs();
    this.spreader.tick();
    this.#silentOwners.tick(nowMs);
    this.#suspectOwners.tick(nowMs);
    // A change of the members ends all pauses, so that none delays a fail-over.
    for (const service of this.#pauses.take(this.#isAllDue ? Infinity : nowMs)) this.#due.add(service);
    if (nowMs >= this.#sweepAtMs) this.#sweep(nowMs);
    if (!Bun.deepEquals(this.#publishedStates, this.#states())) {
      this.#publishedStates = this.#states();
      this.#isAllDue = true;
    }
    // Other nodes may have brought back an outdated spec of this node.
    if (this.#isAllDue || nowMs >= this.#programsAtMs) this.#publishSpec();
    if (this.spreader.isListening) return;
    if (this.#isAllDue) { for (const service of this.#namesToReconcile()) this.#due.add(service); }
    this.#isAllDue = false;
    if (nowMs >= this.#reconcilersAtMs) this.#wakeReconcilers(nowMs);
    const count = Math.ceil(SCORES_PER_TICK / (this.membership.size + SCORES_PER_SERVICE));
    for (const service of this.#due.values().take(count).toArray()) {
      this.#due.delete(service);
      if (!this.#pauses.defer(service)) this.#step(service);
    }
  }

  #step(service: string): void {
    const { host, steadyMs } = this.options;
    const startMs = steadyMs();
    this.#endorser.reclaim(service, this.context);
    const plan = this.plan(service);
    const local = host.view(service);
    this.#silentOwners.follow(service, plan !== undefined && plan.releases.length > 0 && plan.size.hasCopies, startMs);
    if (plan === undefined) {
      this.#reconcilers.delete(service);
      this.#returns.delete(service);
      this.#repair.pending.delete(service);
      if (local?.isHeldBack) host.resume(service);
      return this.#tellOfUnkept(service, local);
    }
    const reconciler = this.#reconcilerOf(service);
    const status = reconciler.step(plan, this.self, local);
    this.#reconcilersAtMs = Math.min(this.#reconcilersAtMs, reconciler.nextAtMs);
    if (status !== undefined) this.#publishStatus(service, status);
    this.#endorser.endorse(plan, reconciler.tracker.rolloutResult(plan), this.context);
    this.#endorser.endorseSize(plan, this.context);
    markOutcome(plan, this.self, this.context);
    if (plan.size.hasCopies && !this.#returns.has(service)) {
      this.#returns.set(service, new DataReturn(this, this.options));
    }
    const dataReturn = this.#returns.get(service);
    dataReturn?.step(plan, status);
    if (dataReturn !== undefined) publishIntermittentCopies(this.extensions, plan, this.self.id, this.context);
    this.#repair.step(plan);
    const repairAtMs = this.#repair.pending.get(service)?.nextAtMs ?? Infinity;
    this.#reconcilersAtMs = Math.min(this.#reconcilersAtMs, dataReturn?.nextAtMs ?? Infinity, repairAtMs);
    this.#pauses.onStep(service, plan.live.length, steadyMs() - startMs, steadyMs());
  }

  /** Returns the cluster's services, the local services, and the services for which this node has published a status. */
  #namesToReconcile(): string[] {
    const { table } = this.records;
    const { host, keys } = this.options;
    const told = [...table.all()].filter(({ body, writer }) => body.kind === "holding" && writer === keys.self);
    return [...table.subjects, ...host.names().filter(isRecordSubject), ...told.map(({ subject }) => subject)];
  }

  /**
   * Publishes this node's status of a service that the cluster does not manage. Callers need it while this node is
   * down, and so does a deploy that hands the service to the cluster.
   */
  #tellOfUnkept(service: string, local: LocalState | undefined): void {
    // If only some of a service's records have arrived, leave the published status unchanged.
    if (this.records.table.subjects.has(service) || !isRecordSubject(service)) return;
    const before = this.records.table.get("holding", service, this.options.keys.self)?.body;
    const copy = this.options.leases.copyOf?.(service);
    const status = { ...unheldStatus(service, local, before ?? EMPTY_STATUS, this.options), copy };
    if (before !== undefined || status.hasData || status.isByHand || copy) this.#publishStatus(service, status);
  }

  /**
   * Publishes this node's status of a service. The state of a data copy, or a first data file, is pushed to other nodes
   * at once: if this node failed before they knew, they would start the service without the data.
   */
  #publishStatus(service: string, status: NodeStatus): void {
    const said = () => this.records.table.get("holding", service, this.options.keys.self);
    const { hasData = false, isByHand = false, copy } = said()?.body ?? {};
    const refreshMs = status.isHeld
      ? REFRESH_MS
      : status.hasData || status.isByHand || status.copy
      ? UNHELD_REFRESH_MS
      : undefined;
    this.#writeOwnRecord(service, status, refreshMs);
    const isCopyChanged = status.copy?.state !== copy?.state || status.copy?.epoch !== copy?.epoch;
    if (isCopyChanged || (status.hasData && !hasData) || (status.isByHand && !isByHand)) this.spreader.push([said()!]);
  }

  /**
   * Writes one of this node's own records, unless an equal record is already published. With `refreshMs`, also rewrites
   * a record older than that.
   */
  #writeOwnRecord(subject: string, body: RecordBody, refreshMs: number | undefined): void {
    const { keys, wallMs } = this.options;
    const { startedAtMs } = this.#members.find(({ id }) => id === keys.self)!;
    const said = this.records.table.get(body.kind, subject, keys.self);
    const isStale = said === undefined ||
      (refreshMs !== undefined && said.clock < Math.max(startedAtMs, wallMs() - refreshMs));
    // Rewrite a record that is dated in the future, unless the clock was set back past the agent's start. Statuses
    // dated before that start are ignored, so that case needs an agent restart.
    const isMisdated = !isStale && startedAtMs <= wallMs() && this.records.isMisdated(said);
    if (isStale || isMisdated || !isSameBody(said.body, body)) this.records.write(subject, body, startedAtMs);
  }

  #publishSpec(): void {
    const { keys, spec } = this.options;
    const isDrained = this.records.table.get("node", "", keys.self)?.body.isDrained ?? false;
    const programs = [...new Set(this.names().flatMap((service) => this.#programsOf(service)))].sort();
    this.#programsAtMs = programs.length === 0 ? Infinity : this.options.steadyMs() + PROGRAMS_POLL_MS;
    let body: NodeSpec = { ...spec, kind: "node", isDrained };
    const labels = { ...this.#states(), ...this.options.machineLabels(programs) };
    for (const [key, value] of Object.entries(labels)) {
      const longer = { ...body, labels: { [key]: value, ...body.labels } };
      if (fitsIntoRecord(longer)) body = longer;
    }
    this.#writeOwnRecord("", body, REFRESH_MS);
  }

  #states(): Labels {
    const { isPublic, isUpgrading } = this.options;
    return { ...isPublic() && { [PUBLIC_LABEL]: "1" }, ...isUpgrading?.() && { [UPGRADING_LABEL]: "1" } };
  }

  #programsOf(service: string): string[] {
    const { code, size } = desiredStateOf(service, this.records) ?? {};
    return code?.releases.length ? programsIn([...size!.where, ...size!.trial?.before.where ?? []]) : [];
  }

  #onChange(record: Signed, replaced: Signed | undefined): void {
    const { kind } = record.body;
    if (replaced !== undefined) this.#endorser.onReplaced(replaced, record);
    if (kind === "node") {
      this.#membership = undefined;
      this.#isAllDue = true;
    } else if (kind !== "note" && serviceOf(record) !== "") this.#due.add(serviceOf(record));
    if (kind === "extension" && record.body.type === INTERMITTENT_COPIES.name) this.#isAllDue = true;
    if (hasAuthor(kind) && this.#programsOf(record.subject).length > 0) this.#programsAtMs = -Infinity;
    this.options.onRecord(record);
    this.options.wake();
  }

  #reconcilerOf(service: string): ServiceReconciler {
    const requestReconcile = (name: string) => this.requestReconcile(name);
    const serviceCount = (): number => this.#reconcilers.size;
    const create = () => new ServiceReconciler(service, { ...this.options, requestReconcile, serviceCount });
    return this.#reconcilers.getOrInsertComputed(service, create);
  }

  #wakeReconcilers(nowMs: number): void {
    this.#reconcilersAtMs = Infinity;
    for (const [service, { nextAtMs }] of [...this.#reconcilers, ...this.#returns, ...this.#repair.pending]) {
      if (nextAtMs <= nowMs) this.#due.add(service);
      else this.#reconcilersAtMs = Math.min(this.#reconcilersAtMs, nextAtMs);
    }
  }

  /** Rechecks the record writers periodically, because no event reports that a certificate's root was removed. */
  #sweep(nowMs: number): void {
    this.#sweepAtMs = nowMs + SWEEP_MS;
    this.distrust(new Set(this.names().flatMap((name) => this.records.table.get("code", name)?.writer ?? [])));
    this.#publishSpec();
    // A node that was restored from a backup first has to hear what it has stated since.
    if (!this.spreader.isListening) this.extensions.refresh();
  }
}
