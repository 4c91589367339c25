import type { KeepRequest } from "../../service/agent_api/mod.ts";
import {
  CellError,
  type Conditions,
  counted,
  didYouMean,
  isMachineTerm,
  notStartedError,
  ONE_PER_NODE_TEXT,
  SPECIES_CONDITION,
  unmetCondition,
} from "../../base/mod.ts";
import { AppJournal } from "./app_journal.ts";
import { isPlacedByCopies } from "./copy_placement.ts";
import { firstDataPins } from "./first_data_node.ts";
import {
  dataReportsOf,
  hasAttachedCopy,
  hasWantedData,
  isBackSinceMove,
  isMoveSource,
  isTakenOff,
  isWaitingForFiles,
} from "./data_placement.ts";
import type { FleetState } from "./fleet_state.ts";
import {
  type CodeRecord,
  isSingle,
  type Move,
  type Release,
  type SizeRecord,
  type Sizing,
  type VersionId,
} from "./record_types.ts";
import { canaryOf } from "./canary.ts";
import { OLD_SPECIES_MAX, runningSpeciesOf, type Succession, survivorsOf } from "./old_species.ts";
import { replicaNodesOf } from "./record_endorser.ts";
import { bundleNodesOf, unfitOf, waitText } from "./service_status_report.ts";
import { RELEASES_KEPT } from "./record_body_codec.ts";
import { MOVES_MAX } from "./size_codec.ts";
import { type MemberNode, obeys, obeysAll, unfitness } from "./fleet_membership.ts";
import {
  adoptedCode,
  changedSizing,
  DEFAULT_SIZING,
  historyOf,
  nextCode,
  nextSize,
  removedCode,
  withoutRepeats,
} from "./service_record_edits.ts";
import { type Plan, type Report, reportsOf } from "./service_plan.ts";
import { desiredStateOf, nodesUnder } from "./service_planner.ts";
import { fitsIntoRecord, isSameBody } from "./signed_record.ts";
import { askedOf } from "./size_trial.ts";
import { dataText, type FoundFiles, leaveDataText, refusal, unfitError } from "./change_refusals.ts";
import { NodeDrain } from "./node_drain.ts";
import { movedSizing, takenOverSizing } from "./service_move.ts";
import { ROLLBACK_OBSERVE_MS, SECRETS_OBSERVE_MS_MIN } from "./rollback_trial.ts";
import { tiedTo } from "./release_settings.ts";
import { isPinned, pinnedShares } from "./pinned_placement.ts";

/** The maximum number of services in a cluster. */
export const KEPT_SERVICES_MAX = 1000;

/**
 * The records that a command produces. The `SizeRecord` is first, so that no node sees a release without its settings.
 */
export type Change = readonly (SizeRecord | CodeRecord)[];

/** The code of a new release. */
export type ReleaseSpec = Pick<Release, "package" | "species" | "settings">;

/** The roll-out parameters of a new release. */
interface Arrival {
  /** See `Release.again`. */
  readonly again: number;
  /** See `ReleaseEdit.observeMs`. */
  readonly observeMs: number | undefined;
  readonly canary: number | undefined;
  readonly beside: readonly Release[];
}

/**
 * Converts commands such as deploy, move and rollback into cluster records, or throws with the reason why each node
 * cannot comply. The caller publishes the records.
 */
export class ServiceChanges {
  readonly drain: NodeDrain;

  constructor(
    private readonly core: FleetState,
    private readonly newId: () => VersionId,
    private readonly wallMs: () => number,
  ) {
    this.drain = new NodeDrain(core);
  }

  /**
   * Returns the plan of a service that this node may change, or undefined. Records whose writers are not managers
   * of this node count as absent, because signing a change would vouch for the rest of the record.
   */
  current(service: string): Plan | undefined {
    const plan = this.core.plan(service);
    const isObeyed = plan !== undefined && obeysAll(this.core.self, plan.authors);
    return isObeyed && plan.code.phase !== "removed" ? plan : undefined;
  }

  /**
   * Returns the release whose variables a deploy of this package inherits: the current release, or the previous one if
   * a different package is on trial.
   */
  tried(service: string, sha256: string): Release | undefined {
    const plan = this.current(service);
    const [current, before = current] = plan?.releases ?? [];
    const isUntried = current?.again === 0 && current.package !== sha256 &&
      this.core.report(plan!).service.isRollingOut;
    return isUntried ? before : current;
  }

  /** Like `current`, but throws NOT_FOUND, suggesting similar names, if there is no plan. */
  require(service: string): Plan {
    const plan = this.current(service);
    if (plan !== undefined) return plan;
    const others = this.core.keptNames();
    const why = others.includes(service)
      ? `${service} was last changed on a node that is not among this node's managers. Change it there, or take it back with cell deploy FILE.`
      : `the cluster has no service named ${service}.${didYouMean(service, others)}`;
    throw notStartedError("NOT_FOUND", why);
  }

  /**
   * Returns a service's settings after `change`. New placement conditions or a new spread clear earlier `cell move`
   * pins. Nodes whose files the service leaves are listed as move sources until they have seen the change.
   */
  sizing(service: string, change: Partial<Sizing>): Sizing {
    const plan = this.current(service);
    const before = askedOf(plan?.size ?? DEFAULT_SIZING);
    const after = changedSizing(before, change);
    const isKept = plan !== undefined && plan.releases.length > 0;
    const { context, records } = this.core;
    // `--parallel` and `--canary` add the placement condition `SPECIES_CONDITION`. Every node meets it, so ignore it:
    // a change of conditions would clear the pins of earlier `cell move` commands.
    const placeOf = ({ spread, where }: Sizing): string =>
      [spread, ...where.filter((condition) => condition !== SPECIES_CONDITION)].join();
    if (isKept && placeOf(after) === placeOf(before)) return after;
    if (isPinned(after)) return { ...after, moves: [] };
    const reports = [...reportsOf(service, context).values()].filter(({ status }) => hasWantedData(status));
    const last = records.table.get("size", service)?.body;
    const leaving = this.#nodesLeft(service, after);
    const wasLeft = ({ node, status }: Report): boolean =>
      last !== undefined && isMoveSource(last, node.id) && !isBackSinceMove(last, status) &&
      !(last.hasCopies && hasAttachedCopy(status));
    const sources = reports.filter((report) => leaving.includes(report.node) || wasLeft(report))
      .map(({ node }): Move => ({ node: node.id, replicas: 0 }));
    const first = isKept ? [] : firstDataPins(service, after, this.core.self, context);
    return { ...after, moves: [...sources, ...first].slice(0, MOVES_MAX), movesId: this.newId() };
  }

  /**
   * Throws FAILED_PRECONDITION unless a live node, or one that bundles reach, can run the service, and
   * RESOURCE_EXHAUSTED at the limit of services. A service that stays on its nodes may be changed while they are down,
   * so that a leaked secret can be replaced before they return.
   */
  assertPlaceable(service: string, sizing: Sizing): void {
    const { context, self } = this.core;
    if (this.current(service) === undefined && this.core.keptNames().length >= KEPT_SERVICES_MAX) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `deploying ${service}: the cluster has ${KEPT_SERVICES_MAX} services already`,
      );
    }
    this.#assertObeyed(service);
    if (isPinned(sizing)) return this.#assertPinsFit(service, sizing);
    const isAwaited = ({ node, status }: Report): boolean =>
      (status.isHeld || hasWantedData(status)) && unfitness(node, sizing.where, [self]) === undefined;
    const plan = this.current(service);
    if (plan?.reports.values().some(isAwaited)) return;
    if ((plan?.dataNode ?? plan?.copies) !== undefined && plan!.size.where.join() === sizing.where.join()) return;
    const wanted = { size: nextSize(undefined, sizing, this.newId()), authors: [self] };
    if (bundleNodesOf(wanted, context).length > 0) return;
    const unfit = unfitOf(wanted, context);
    if (unfit.length < context.membership.size) return;
    const [far] = bundleNodesOf(wanted, { ...context, hasBundles: () => true });
    throw unfitError(`placing ${service}: no node fits`, unfit, far);
  }

  /**
   * Throws FAILED_PRECONDITION if the settings would start a service without its files: new conditions exclude the node
   * with the files, a first deploy cannot use that node, or another node would get a replica with an empty folder. Every
   * change of a service's settings passes here. A node that `files` has searched in vain counts as having no data.
   */
  assertDataStays(service: string, sizing: Sizing, files: FoundFiles = new Map()): void {
    const plan = this.current(service);
    if (plan !== undefined && isWaitingForFiles(plan) && !isSingle(sizing) && sizing.keep !== plan.size.keep) {
      throw refusal(`placing more than one replica of ${service}: ${waitText(plan, this.core.context)}`);
    }
    if (plan?.copies !== undefined && !sizing.hasCopies) assertOwnerStays(plan);
    if (isPinned(sizing)) return this.#assertPinsHaveData(service, sizing, files);
    const left = this.#nodesLeft(service, sizing).filter(({ id }) => files.get(id) !== null);
    if (left.length === 0) return this.#assertNoEmptyFolder(service, sizing, files);
    const asked = sizing.where.filter((condition) => !isMachineTerm(condition));
    const names = left.filter(({ labels }) => unmetCondition(asked, labels) !== undefined).map(({ name }) => name);
    const why = names.length > 0
      ? `--where takes it off ${names.sort().join(", ")}`
      : left.map((node) => `${node.name} ${unfitness(node, sizing.where, [this.core.self])}`).sort().join(", ");
    const data = dataText(service, left[0]!, files.get(left[0]!.id));
    throw refusal(`placing ${service}: ${why}: ${data}. ${leaveDataText(this.core, [service], left)}`);
  }

  /**
   * Throws FAILED_PRECONDITION if `[cell.data]` is added to a service with files on several nodes, since one set would
   * overwrite the others.
   */
  assertOneSetOfFiles(service: string, sizing: Sizing): void {
    const reports = reportsOf(service, this.core.context);
    if (!sizing.hasCopies || isPlacedByCopies(sizing, reports)) return;
    const size = nextSize(undefined, sizing, this.newId());
    const names = dataReportsOf(size, reports.values()).map(({ node }) => node.name).sort();
    if (names.length <= 1) return;
    throw refusal(
      `adding [cell.data] to ${service}: each of ${names.join(", ")} has files of its own, and only one set can be ` +
        `copied. Run it on one node first, and take data/${service} away on the others`,
    );
  }

  /** Throws FAILED_PRECONDITION if a service that is limited to one instance per node would need more. */
  assertOnePerNode(service: string, sizing: Sizing): void {
    const { keep, where, isOnePerNode, policy } = sizing;
    if (!isOnePerNode) return;
    if (policy.length > 0) throw refusal(`placing ${service} with a target for its load: ${ONE_PER_NODE_TEXT}`);
    if (pinnedShares(sizing, this.core).some(({ replicas }) => replicas > 1)) {
      throw refusal(`running several instances of ${service} on one node: ${ONE_PER_NODE_TEXT}`);
    }
    const before = this.current(service)?.size;
    // Allow an unchanged replica count, even if too few nodes remain for it.
    if (before?.keep === keep && before.isOnePerNode) return;
    const { membership, self } = this.core;
    const count = [...membership.values()].filter((node) => unfitness(node, where, [self]) === undefined).length;
    if (typeof keep !== "number" || keep <= Math.max(count, 1)) return;
    throw refusal(`placing ${keep} replicas of ${service} on ${counted(count, "node")}: ${ONE_PER_NODE_TEXT}`);
  }

  /**
   * Returns a service's settings after a command such as `cell scale`. If a release is on trial, the change also
   * applies to the earlier settings that are restored if that release fails.
   */
  adjusted(service: string, change: (before: Sizing) => Partial<Sizing>): Sizing {
    const { size } = this.require(service);
    const sizing = changedSizing(size, change(size));
    if (size.trial === undefined) return sizing;
    const { before, keep } = size.trial;
    const trial = {
      keep: sizing.keep === size.keep ? keep : sizing.keep,
      before: changedSizing(before, change(before)),
    };
    return { ...sizing, trial: { ...size.trial, ...trial } };
  }

  /**
   * Returns the records for a deploy that changes only settings. If a release is still rolling out, the settings are
   * reverted if it fails.
   */
  configure(service: string, sizing: Sizing): Change {
    const plan = this.require(service);
    return this.resize(service, this.core.report(plan).service.isRollingOut ? tiedTo(plan.code, sizing, plan) : sizing);
  }

  /** Returns the records for a deploy that changes nothing. A pinned service that is down starts again at once. */
  retry(service: string): Change {
    const plan = this.require(service);
    const { up, holders } = this.core.report(plan).service;
    if (up > 0 || !isPinned(plan.size) || !holders.some(({ state }) => ["failed", "skipped"].includes(state))) {
      return [];
    }
    return this.resize(service, this.adjusted(service, ({ restarts }) => ({ restarts: restarts + 1 })));
  }

  /**
   * Returns a `SizeRecord` with new settings. Returns no record if the settings are unchanged and other nodes still
   * accept the existing record's signer and date.
   */
  resize(service: string, sizing: Sizing): Change {
    this.#assertObeyed(service);
    const { records } = this.core;
    const before = records.table.get("size", service);
    const size = this.current(service)?.size;
    const isSame = size !== undefined && records.canTravel(before!) &&
      isSameBody(size, { ...size, trial: undefined, ...sizing });
    return isSame ? [] : [this.#size(service, before?.body, sizing, this.newId())];
  }

  /**
   * Returns the `CodeRecord` that tells the cluster to roll out a new release in waves. The new release replaces any
   * release that is still rolling out. If only secrets change, `again` is the number of the release whose code is
   * reused; otherwise it is 0. Without `observeMs`, the release has no trial and stays if it fails.
   */
  release(
    service: string,
    releaseSpec: ReleaseSpec,
    observeMs: number | undefined,
    again: number = 0,
    { parallel = false, canary }: Pick<KeepRequest, "parallel" | "canary"> = {},
  ): CodeRecord {
    const plan = this.current(service);
    const beside = this.survivors(service, releaseSpec.species, parallel ? "parallel" : "deploy");
    // A release that only updates the secrets of a canary or of a rollback on trial goes on as that canary or rollback.
    const amended = again === plan?.trial?.number ? plan : undefined;
    const share = amended && canaryOf(amended)?.share;
    const trial = amended !== undefined && (share !== undefined || amended.isRollback)
      ? { observeMs: amended.code.observeMs, canary: share }
      : { observeMs: again === 0 ? observeMs : Math.max(observeMs ?? 0, SECRETS_OBSERVE_MS_MIN), canary };
    return this.#code(service, releaseSpec, { again, beside, ...trial });
  }

  /**
   * Returns the service's releases, newest first, without one that is still rolling out. A new release falls back on
   * these if it fails.
   */
  proved(service: string): readonly Release[] {
    const plan = this.current(service);
    return plan?.releases.slice(Number(this.core.report(plan).service.isRollingOut)) ?? [];
  }

  /** The releases that stay beside a new release of this species. */
  survivors(service: string, species: string, succession: Succession): Release[] {
    return survivorsOf(this.proved(service), this.current(service)?.trial, species, succession);
  }

  /**
   * Returns the releases that keep running when `species` is removed, newest first. Throws NOT_FOUND or
   * FAILED_PRECONDITION.
   */
  withoutSpecies(service: string, species: string): Release[] {
    const plan = this.require(service);
    const what = `removing the species ${species} of ${service}`;
    if (this.core.report(plan).service.isRollingOut) {
      throw refusal(`${what}: release ${plan.trial!.number} rolls out. Wait for its end, or cell rollback ${service}`);
    }
    const running = runningSpeciesOf(plan.releases);
    const rest = running.filter((release) => release.species !== species);
    if (rest.length === running.length) {
      const known = running.map((release) => release.species).join(", ");
      throw notStartedError("NOT_FOUND", `${what}: it has none like that. It has ${known}.`);
    }
    if (rest.length === 0) throw refusal(`${what}: it has no other one. cell rm ${service} removes the service`);
    return rest;
  }

  /**
   * Returns the records of a new release with these settings. If the release fails, the settings are restored and a
   * stopped service stays stopped.
   */
  publish(service: string, asked: Sizing, code: CodeRecord): Change {
    const plan = this.current(service);
    if (plan === undefined || plan.releases.length === 0) return [...this.resize(service, asked), code];
    const sizing = tiedTo(code, asked, plan);
    const { size, trial, releases } = plan;
    if (code.phase === "rolling" && !sizing.isStopped && (size.isStopped || size.id === trial?.id)) {
      return [this.#size(service, size, { ...sizing, isStopped: true }, code.id), code];
    }
    // Replace a `SizeRecord` that refers to a release. Otherwise its stop flag or fallback settings would apply again
    // once that release drops out of the history.
    const isTied = releases.some(({ id }) => id === size.id) ||
      this.core.records.table.get("size", service)!.body.trial !== undefined;
    return [...isTied ? [this.#size(service, size, sizing, this.newId())] : this.resize(service, sizing), code];
  }

  /** Returns the release that a rollback restores. Throws NOT_FOUND, listing the available release numbers. */
  earlier(service: string, to: number | undefined): Release {
    const { releases } = this.require(service);
    const [newest, ...older] = withoutRepeats(releases);
    // If several API versions (species) run side by side, prefer an earlier release of the newest one's species.
    const isOfLine = ({ species }: Release): boolean => newest!.beside !== undefined && species === newest!.species;
    const found = to === undefined
      ? (this.current(service)!.trial === undefined ? older.find(isOfLine) : undefined) ?? older[0]
      : releases.find(({ number }) => number === to) ?? releases.find(({ again }) => again === to);
    if (found !== undefined) return found;
    const numbers = releases.map(({ number }) => number).join(", ");
    const which = releases.length === 1 ? "only release" : "the releases";
    const known = releases.length === 0 ? "It has no release." : `The cluster remembers ${which} ${numbers}.`;
    const missing = to === undefined
      ? "no release before the one that runs, with other code or variables"
      : `no release ${to}`;
    throw notStartedError(
      "NOT_FOUND",
      `rolling ${service} back: there is ${missing}. ${known} See cell history ${service}`,
    );
  }

  /**
   * Returns a code record that restores an earlier release under a new number, on all nodes at once. Given the
   * `conditions` of that release, it is on trial where that is possible; see rollback_trial.ts.
   */
  rollback(
    service: string,
    earlier: Release,
    settings: string | undefined,
    beside: readonly Release[] = this.survivors(service, earlier.species, "rollback"),
    conditions?: Conditions,
  ): CodeRecord {
    const isTried = conditions !== undefined && this.#hasFallback(service, earlier, conditions);
    const observeMs = isTried ? ROLLBACK_OBSERVE_MS : undefined;
    const arrival = { again: earlier.number, observeMs, canary: undefined, beside };
    return this.#code(service, { ...earlier, settings }, arrival);
  }

  /** Returns the first records of a service that nodes run already. `beside` are the numbers of its old species. */
  adopt(
    service: string,
    sizing: Sizing,
    releases: readonly Omit<Release, "id">[],
    beside: readonly number[],
    isShared = false,
  ): Change {
    if (beside.length > OLD_SPECIES_MAX) {
      throw refusal(`it has more than ${OLD_SPECIES_MAX} old species. End one: cell rm ${service} --species SPECIES`);
    }
    const [newest, ...older] = releases.map((release) => ({ ...release, id: this.newId() }));
    const history = [{ ...newest!, ...beside.length > 0 && { beside } }, ...older];
    const before = this.core.records.table.get("code", service)?.body;
    // Other nodes may have changed a secret meanwhile, and only a release that continues their history gets it.
    const code = isShared && beside.length === 0
      ? nextCode(before, { ...newest!, again: 0, observeMs: undefined, history: before!.releases })
      : adoptedCode(before, history);
    return [...this.resize(service, sizing), code];
  }

  remove(service: string): Change {
    const { code } = this.require(service);
    this.#assertObeyed(service);
    return [removedCode(code, this.newId())];
  }

  /**
   * Returns the records that move a service. Throws FAILED_PRECONDITION if `from` has no replicas, `to` cannot run the
   * service, or data would stay behind without `leavesData`.
   */
  move(service: string, from: string, to: string, leavesData: boolean, files: FoundFiles = new Map()): Change {
    const request = { from, to, leavesData, files };
    return this.resize(service, movedSizing(this.core, this.require(service), request, this.newId));
  }

  /** Returns the records that bring a service to this node. Throws like `takenOverSizing`. */
  takeOver(service: string): Change {
    return this.resize(service, takenOverSizing(this.core, this.require(service), this.newId));
  }

  /** Throws if a service whose files are all on one node would get a replica on a node that has no folder in use. */
  #assertNoEmptyFolder(service: string, sizing: Sizing, files: FoundFiles): void {
    const { context, self } = this.core;
    const plan = this.current(service);
    const size = nextSize(undefined, sizing, this.newId());
    const reports = reportsOf(service, context);
    const [only, other] = dataReportsOf(size, reports.values());
    const isPlacedByFiles = plan !== undefined && plan.releases.length > 0 && plan.copies === undefined &&
      !isPinned(plan.size);
    const home = isPlacedByFiles ? plan.dataNode : other === undefined ? only?.node : undefined;
    if (home === undefined || files.get(home.id) === null || isSingle(sizing)) return;
    if (isPlacedByFiles && sizing.keep === plan.size.keep && Bun.deepEquals(sizing.moves, plan.size.moves)) return;
    // A service that has run on several nodes may return to its folders there, as after `cell scale NAME 0`.
    const hasFolder = ({ node, status }: Report): boolean => status.hasData && !isTakenOff(size, node, status);
    const others = nodesUnder({ service, size, authors: [self] }, home, context).filter((node) => node !== home);
    const empty = others.find(({ id }) => !reports.has(id) || !hasFolder(reports.get(id)!));
    if (empty === undefined && (sizing.keep !== "every-node" || others.length > 0)) return;
    const why = `${empty?.name ?? "a node that joins"} would start without its data, so callers would see two sets`;
    throw refusal(`placing ${service} on several nodes: ${why}: ${dataText(service, home, files.get(home.id))}`);
  }

  /** Throws if a node of a pinned service cannot run it. A change that keeps the conditions needs no check. */
  #assertPinsFit(service: string, sizing: Sizing): void {
    const { membership, self } = this.core;
    if (Bun.deepEquals(this.current(service)?.size.where, sizing.where)) return;
    const unfit = pinnedShares(sizing, this.core).map(({ node }) => membership.get(node)!).flatMap((node) => {
      const reason = unfitness(node, sizing.where, [self]);
      return reason === undefined ? [] : [{ node: node.name, reason }];
    });
    if (unfit.length > 0) throw unfitError(`deploying ${service}: some of its nodes cannot run it`, unfit);
  }

  /** Throws if a pinned service would get a node with an empty folder, while its data is on another one. */
  #assertPinsHaveData(service: string, sizing: Sizing, files: FoundFiles): void {
    const { context, membership, self } = this.core;
    const reports = reportsOf(service, context);
    const hasFiles = (id: string): boolean =>
      files.has(id) ? files.get(id) !== null : !!reports.get(id)?.status.hasData;
    const running = this.current(service)?.shares;
    const empty = pinnedShares(sizing, this.core).find(({ node }) => !running?.has(node) && !hasFiles(node));
    // Another owner's node may have files of an unrelated service by this name.
    const home = reports.values().find(({ node, status }) =>
      (status.isHeld || status.isDataWanted) && hasFiles(node.id) && obeys(node, self)
    )?.node;
    if (empty === undefined || home === undefined) return;
    throw refusal(
      `deploying ${service} on ${membership.get(empty.node)!.name}: it would start there without its data: ` +
        `${dataText(service, home, files.get(home.id))}. --leave-data starts it with an empty folder`,
    );
  }

  /** Whether a failed rollback to `earlier` can be undone. */
  #hasFallback(service: string, earlier: Release, conditions: Conditions): boolean {
    const plan = this.require(service);
    const [fallback] = this.proved(service);
    if (fallback === undefined || (fallback.id === earlier.id && fallback.package === earlier.package)) return false;
    // An owner that is not up may have been interrupted, which would fail every trial. See owner_recovery.ts.
    const endsCopies = plan.size.hasCopies && !conditions.hasCopies;
    return !endsCopies || this.core.report(plan).service.up > 0;
  }

  /** Returns the nodes whose files the service would leave behind under these settings. */
  #nodesLeft(service: string, sizing: Sizing): MemberNode[] {
    const { where } = sizing;
    const { context, records, self } = this.core;
    const plan = this.current(service);
    const byNode = reportsOf(service, context);
    if (isPlacedByCopies(sizing, byNode)) return [];
    const reports = byNode.values();
    if (plan !== undefined && plan.releases.length > 0) {
      if (plan.size.where.join() === where.join()) return [];
      return dataReportsOf(plan.size, reports).map(({ node }) => node)
        .filter(({ labels }) => unmetCondition(where, labels) !== undefined);
    }
    const last = records.table.get("size", service)?.body;
    return reports.filter(({ node, status }) =>
      hasWantedData(status) && unfitness(node, where, [self]) !== undefined &&
      !(status.isHeld && last !== undefined && isTakenOff(last, node, status))
    ).map(({ node }) => node).toArray();
  }

  /** Builds a service's next `SizeRecord`. */
  #size(service: string, before: SizeRecord | undefined, sizing: Sizing, id: VersionId): SizeRecord {
    const size = nextSize(before, { ...sizing, isNeverOnWire: false }, id);
    if (!fitsIntoRecord(size)) {
      throw refusal(
        `changing ${service}: its record has no room for both the new settings and those that a failed release brings ` +
          "back. Deploy the code and the settings one after the other",
      );
    }
    return size;
  }

  #code(service: string, releaseSpec: ReleaseSpec, arrival: Arrival): CodeRecord {
    this.#assertObeyed(service);
    const proved = this.proved(service);
    // Keep all running releases in the bounded history, since the new release may fail. They take priority over an
    // application's rollback targets.
    const needed = arrival.beside.length > 0 || proved[0]?.beside !== undefined ? runningSpeciesOf(proved) : [];
    const targets = new AppJournal(this.core, this.core.context.sha256).rollbackTargets(service);
    const pinned = [...new Set([...needed.map(({ number }) => number), ...targets])].slice(0, RELEASES_KEPT - 1);
    const beside = arrival.beside.length === 0 ? undefined : arrival.beside.map(({ number }) => number);
    const release = { ...releaseSpec, ...arrival, beside, id: this.newId(), createdAtMs: Math.floor(this.wallMs()) };
    const history = historyOf(proved, pinned);
    return nextCode(this.core.records.table.get("code", service)?.body, { ...release, history });
  }

  /**
   * Throws if a replica node, even an unreachable one, does not accept this node as a manager. A record from here would
   * leave that node stuck.
   */
  #assertObeyed(service: string): void {
    const { context, records, self } = this.core;
    const authors = desiredStateOf(service, records)?.authors ?? [];
    const names = replicaNodesOf(service, context).map(({ node }) => node)
      .filter((node) => !obeys(node, self) && obeysAll(node, authors)).map(({ name }) => name);
    if (names.length === 0) return;
    throw notStartedError(
      "PERMISSION_DENIED",
      `changing ${service}: it runs on ${names.sort().join(", ")}, where ${self.name} is not among the managers in ` +
        "node.toml. Make the change on a node that is.",
    );
  }
}

/**
 * Throws unless the node that owns the service's data is present, is not drained, and is not handing the data over.
 * `[cell.data]` may be removed only then, since afterwards the service uses only that node's files.
 */
function assertOwnerStays({ service, copies, reports }: Plan): void {
  const { node, status } = reports.get(copies!.candidates[0]?.id ?? "") ?? {};
  if (status?.copy?.state === "owner" && !node!.spec?.isDrained && !copies!.isMoving) return;
  throw refusal(
    `taking [cell.data] from ${service}: the owner of its data is away (not reachable from here), drained or changing, ` +
      `so it could start without ` +
      `its files. Try again when it runs where it is to stay. See cell data ${service}`,
  );
}
