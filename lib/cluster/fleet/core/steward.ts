import { MS, SECOND } from "../../../base/mod.ts";
import { Errand } from "./errand.ts";
import { LeasedFailure } from "./leased_failure.ts";
import type { Ending, FleetHost, FleetLeases, LocalState, Order } from "./fleet_host.ts";
import { type Attempt, type Holding, NO_VERSION, NOTHING, type Release } from "./fleet_records.ts";
import type { Sha256 } from "./placement.ts";
import { RestartCount } from "./restart_count.ts";
import { RolloutWatch } from "./rollout_watch.ts";
import { obeys, type RosterNode } from "./fleet_roster.ts";
import { areChosenReady, areChosenUp, isFirstTrial, nodesWithData, partOf, type Plan } from "./service_plan.ts";

/**
 * Surplus ends when all chosen nodes have been up for this long. Callers have heard of the new instances by then, and two
 * nodes that each take the other for the chosen one have heard of each other.
 */
export const SURPLUS_MS = 2 * SECOND;
/** A node that runs nothing waits this long for its wave. Then it starts the release before, to be of use meanwhile. */
export const EMPTY_WAIT_MS = 10 * SECOND;
/** How often a node looks at a service that is changing, and at one that is not: new files in `data/` announce nothing. */
const BUSY_LOOK_MS = 100 * MS;
const CALM_LOOK_MS = 10 * SECOND;

/** The surroundings of a `Steward`. */
export interface StewardOptions {
  readonly host: FleetHost;
  readonly leases: FleetLeases;
  readonly sha256: Sha256;
  steadyMs(): number;
  wallMs(): number;
  /** Asks for another `step` of a service. */
  look(service: string): void;
}

/** The facts of one step. */
interface Scene {
  readonly plan: Plan;
  readonly self: RosterNode;
  readonly local: LocalState | undefined;
  /** This node's last word. */
  readonly before: Holding;
}

/** Makes this node's part of one service what the plan says, and tells how far it is. */
export class Steward {
  readonly watch = new RolloutWatch();
  /** When time alone asks for the next `step`. */
  nextAtMs = Infinity;
  readonly #errand: Errand;
  /** Since when all chosen nodes are up, and since when this node waits for its wave. */
  #upSinceMs = Infinity;
  #waitsSinceMs = Infinity;
  readonly #restarts = new RestartCount();
  readonly #leasedFailure = new LeasedFailure();
  #wantsLease: boolean | undefined;
  /** Whether the service has left its logs here without being removed. */
  #hasLeftLogs = false;
  /** Nodes that had data at the last step: a removed node's reports are gone when its replacement starts. */
  #withData: readonly RosterNode[] = [];

  constructor(private readonly service: string, private readonly options: StewardOptions) {
    this.#errand = new Errand(options.steadyMs, () => options.look(service));
  }

  /** Does what the plan asks of this node. Returns its holding; undefined for a node that never had the service. */
  step(plan: Plan, self: RosterNode, local: LocalState | undefined): Holding | undefined {
    const nowMs = this.options.steadyMs();
    const own = plan.reports.get(self.id)?.holding;
    const scene = { plan, self, local, before: own ?? NOTHING };
    this.watch.follow(plan, nowMs);
    this.nextAtMs = Math.min(plan.nextAtMs, this.watch.nextAtMs);
    const holding = this.#act(scene, nowMs);
    // The failure of an undone release is still told while the release before it comes back.
    const attempt = holding.attempt?.release === plan.releases[0]?.id ? holding.attempt : undefined;
    const isBusy = attempt === undefined ? local?.isSettled === false : attempt.state === "starting";
    if (local !== undefined) this.#wakeAt(nowMs + (isBusy && !local.isHeldBack ? BUSY_LOOK_MS : CALM_LOOK_MS));
    else if (holding.hasData) this.#wakeAt(nowMs + CALM_LOOK_MS);
    if (!this.#errand.isRunning) this.#wakeAt(this.#errand.retryAtMs);
    this.#withData = nodesWithData(plan);
    return own === undefined && !holding.isHeld && !holding.isTakenOver ? undefined : holding;
  }

  #act(scene: Scene, nowMs: number): Holding {
    const { plan, self, local, before } = scene;
    const isChosen = plan.shares.has(self.id);
    const isObeyed = plan.authors.every((author) => obeys(self, author));
    const isByHand = local?.active === NO_VERSION && local.candidate === undefined;
    // A node that does not obey the new records keeps the lease of the instance that it has.
    if (isObeyed) this.#wantLease(scene);
    if (isObeyed) this.#tidy(scene);
    const isSpared = plan.releases.length === 0 && isByHand && !local.canGoBack;
    if (!isObeyed || (!isChosen && local === undefined) || isSpared) {
      this.#errand.rest();
      if (local?.isHeldBack) this.options.host.resume(this.service);
      // A service that was removed counts until its last process has ended.
      const isGone = (local === undefined && !this.#errand.isRunning) || isByHand;
      return isGone ? this.#givenUp(scene) : this.#holding(scene, before);
    }
    if (plan.releases.length === 0) return this.#remove(scene, plan.code.phase === "removed" ? "removed" : "undone");

    const hasSurplus = local !== undefined && local.replicas > (plan.shares.get(self.id) ?? -1);
    this.#upSinceMs = hasSurplus && areChosenUp(plan) ? Math.min(this.#upSinceMs, nowMs) : Infinity;
    const mayEnd = this.#hasCome(this.#upSinceMs + SURPLUS_MS, nowMs);
    if (!isChosen && mayEnd && !isFirstTrial(plan)) return this.#remove(scene, "moved");
    const release = !isChosen && (isByHand || this.#upSinceMs !== Infinity)
      ? undefined
      : this.#releaseFor(scene, nowMs);
    if (release !== undefined) return this.#run(scene, this.#orderOf(scene, release, mayEnd));
    this.#errand.rest();
    return this.#holding(scene, { ...before, attempt: undefined });
  }

  /** Drops what was kept just in case: the deployment by hand after its take-over, and old logs after `cell rm`. */
  #tidy({ plan, self, local }: Scene): void {
    const { host } = this.options;
    if (local?.canGoBack && plan.releases.length > 0 && !isFirstTrial(plan)) host.endTakeover(this.service);
    const isRemoved = plan.code.phase === "removed";
    if (isRemoved && this.#hasLeftLogs && local === undefined) host.remove(this.service, "removed", () => {});
    this.#hasLeftLogs = !isRemoved && plan.reports.has(self.id);
  }

  /** The release to run now; undefined while the node waits for its wave, and leaves all as it is. */
  #releaseFor({ plan, self, local, before }: Scene, nowMs: number): Release | undefined {
    const { trial, releases: [newest, fallback] } = plan;
    const hasBegun = [local?.active, local?.candidate, before.attempt?.release].includes(trial?.id);
    if (trial === undefined || hasBegun || plan.size.isStopped || this.watch.release.hasBegun(self.id)) {
      this.#waitsSinceMs = Infinity;
      return newest;
    }
    this.#waitsSinceMs = Math.min(this.#waitsSinceMs, nowMs);
    if (local !== undefined && !local.isHeldBack) {
      return local.active === fallback?.id && !local.isStopped ? fallback : undefined;
    }
    return this.#hasCome(this.#waitsSinceMs + EMPTY_WAIT_MS, nowMs) ? fallback : undefined;
  }

  #orderOf({ plan, self, local, before }: Scene, release: Release, mayShrink: boolean): Order {
    const { size } = plan;
    const share = plan.shares.get(self.id) ?? 0;
    const isLeased = size.keep === "exactly-one";
    const replicas = isLeased ? 1 : mayShrink ? share : Math.max(share, local?.replicas ?? 0);
    const part = (count: number): number => partOf(plan, count, self.id, this.options.sha256);
    const isRunning = local !== undefined && !local.isStopped && !local.isHeldBack && local.active === release.id;
    const owesRestart = this.#restarts.isDue(size.restarts, isRunning && before.isHeld ? before.restarts : undefined);
    const isStopped = size.isStopped || (isLeased && !this.options.leases.holds(this.service));
    return {
      release,
      where: size.where,
      observeMs: release === plan.trial ? plan.code.observeMs : 0,
      replicas,
      minReplicas: size.minReplicas === undefined || isLeased ? undefined : part(size.minReplicas),
      maxReplicas: size.maxReplicas === undefined ? undefined : Math.max(part(size.maxReplicas), replicas, 1),
      idleMs: size.idleMs,
      isStopped,
      isLeased,
      isRestart: owesRestart && !isStopped && this.watch.restart.hasBegun(self.id),
    };
  }

  #run(scene: Scene, order: Order): Holding {
    const { plan, local, before } = scene;
    const [{ size }, { release }] = [plan, order];
    const key = JSON.stringify([{ ...order, observeMs: 0 }, local?.active, order.isRestart && size.restarts]);
    const errand = this.#errand;
    // Another size is not held up by the wait for a retry, and neither is the stop after a lost lease.
    errand.aimAt(`${release.id} ${size.id} ${order.isStopped && local?.isStopped === false}`);
    if (errand.isDone(key)) this.#judge(order, scene);
    errand.pursue(key, (done) => {
      this.options.host.carryOut(this.service, order, (trouble) => {
        if (trouble === undefined && order.isRestart) this.#restarts.begin(size.restarts, local?.up === 0);
        done(trouble);
      });
    });
    const isDone = errand.isDone(key);
    const hadPassed = before.isHeld && before.release === release.id && before.attempt?.release !== release.id;
    const isRunning = local?.active === release.id && !local.isHeldBack && (hadPassed || (isDone && local.isUp));
    const isStandby = order.isStopped && !size.isStopped && isDone;
    const progress: Omit<Attempt, "release"> | undefined = isStandby
      ? { state: "standby", reason: this.options.leases.problem(this.service) ?? "" }
      : isRunning
      ? undefined
      : { state: "starting", reason: "" };
    const nowMs = this.options.steadyMs();
    if (!order.isStopped) this.#leasedFailure.note(plan, errand.setback, nowMs);
    const state = errand.setback ?? this.#leasedFailure.recall(plan, nowMs) ?? progress;
    const isHeard = isDone || state !== undefined;
    const told = { attempt: state && { ...state, release: release.id }, restarts: this.#restarts.done };
    return this.#holding(scene, { ...before, ...told, size: isHeard ? size.id : before.size });
  }

  /** Looks what has become of an order that the host has begun. */
  #judge({ release, replicas, isRestart }: Order, { plan, local }: Scene): void {
    if (local?.candidate === release.id) return;
    const isActive = local?.active === release.id;
    const { reason = "it was given up", isOfNode = true } = local?.failure ?? {};
    if (isActive && local.replicas < replicas) this.#errand.fail({ state: "skipped", reason });
    else if (!isActive || local.failure !== undefined) {
      this.#errand.fail({ state: isOfNode ? "skipped" : "failed", reason });
    } else if (local.isUp && local.isSettled) {
      if (isRestart) this.#restarts.finish(plan.size.restarts);
      this.#errand.succeed();
    }
  }

  #remove(scene: Scene, ending: Ending): Holding {
    const key = `remove ${scene.local?.active} ${scene.local?.candidate}`;
    this.#errand.aimAt("remove");
    this.#errand.pursue(key, (done) => this.options.host.remove(this.service, ending, done));
    return this.#holding(scene, { ...scene.before, attempt: undefined });
  }

  /** The lease passes on when the chosen node is ready for it, not before: the gap is one start. */
  #wantLease({ plan, self }: Scene): void {
    const { leases } = this.options;
    const isNeeded = plan.size.keep === "exactly-one" && !plan.size.isStopped && plan.releases.length > 0;
    const isChosen = plan.shares.has(self.id) && !plan.stranded.includes(self.id);
    const isWanted = isNeeded && (isChosen || (leases.holds(this.service) && !areChosenReady(plan)));
    if (isWanted !== this.#wantsLease) leases.want(this.service, this.#wantsLease = isWanted);
  }

  #holding(scene: Scene, told: Holding): Holding {
    const { plan, self, local, before } = scene;
    const failure = this.#lastingFailure(scene);
    const isNew = !before.isHeld;
    const isByHand = local?.active === NO_VERSION;
    const release = local?.active ?? NO_VERSION;
    // A copy that turns up after the roll-out must not displace the data of the kept service.
    const isOld = local !== undefined && (!isByHand || plan.trial !== undefined);
    const isReplaced = before.release !== NO_VERSION && before.release !== release;
    const isUndone = (local?.number ?? 0) < before.number;
    return {
      ...told,
      isHeld: true,
      release,
      number: local?.number ?? 0,
      attempt: plan.failure === undefined ? told.attempt ?? failure : failure ?? told.attempt,
      share: plan.ownShares.get(self.id) ?? 0,
      isBack: plan.ownShares.has(self.id) &&
        plan.size.moves.some((move) => move.node === self.id && move.replicas === 0),
      replicas: local?.replicas ?? 0,
      up: local?.up ?? 0,
      isSettled: local !== undefined && local.isUp && local.isSettled && !local.isHeldBack,
      isLeaving: !plan.shares.has(self.id),
      hasLease: this.#wantsLease === true && this.options.leases.holds(this.service),
      hasData: local?.hasData ?? false,
      isTakenOver: isNew ? isByHand : before.isTakenOver && !isReplaced,
      emptyAfter: isNew ? this.#dataLeftOn(scene) : isReplaced && !isUndone ? "" : before.emptyAfter,
      sinceMs: !isNew ? before.sinceMs : Math.floor(isOld ? local.createdAtMs : this.options.wallMs()),
    };
  }

  #givenUp(scene: Scene): Holding {
    const { plan, local, before } = scene;
    const isTakenOver = plan.releases.length === 0
      ? local !== undefined && plan.code.phase !== "removed"
      : before.isTakenOver && (before.isHeld || before.size === plan.size.id);
    return {
      ...NOTHING,
      attempt: this.#lastingFailure(scene),
      hasData: (before.isHeld || before.hasData) && plan.releases.length > 0 && this.options.host.hasData(this.service),
      isTakenOver,
      size: isTakenOver ? plan.size.id : NO_VERSION,
    };
  }

  /** A node goes on telling that the newest release failed there: the other nodes undo it for that, and show the reason. */
  #lastingFailure({ plan: { code }, before: { attempt } }: Scene): Attempt | undefined {
    return attempt?.state === "failed" && attempt.release === code.id && code.phase !== "done" ? attempt : undefined;
  }

  /** The node whose data a new holder starts without. */
  #dataLeftOn({ plan, self, local }: Scene): string {
    if (local !== undefined) return "";
    return [...nodesWithData(plan), ...this.#withData].find(({ id }) => id !== self.id && !plan.shares.has(id))?.name ??
      "";
  }

  /** Whether a time has come. If not, the steward is woken at it. */
  #hasCome(atMs: number, nowMs: number): boolean {
    if (nowMs < atMs) this.#wakeAt(atMs);
    return nowMs >= atMs;
  }

  #wakeAt(atMs: number): void {
    this.nextAtMs = Math.min(this.nextAtMs, atMs);
  }
}
