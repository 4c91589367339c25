import { CellError, failoverAfterIn, LEASE_MS } from "../../base/mod.ts";
import type { AskedLease, CopyHint, FleetLeases, ReplicaSurroundings } from "../../fleet/core/mod.ts";
import type { WriteCoverage } from "../../service/agent_api/mod.ts";
import { decide, type Decision, type Mode, modeOf } from "./decision.ts";
import { LoneNode, type PendingJoin } from "./lone_node.ts";
import type { Copy, OwnershipPorts } from "./ports.ts";
import { otherCopies, surroundingsOf } from "./replica_surroundings.ts";

/**
 * A running command's request that this node own a service's data, which otherwise has no owner while the service is
 * stopped. A hold grants nothing: the node must still get the data through the store and the lease.
 */
export interface Hold {
  /** Lets the placement move a failing service away again, from the next `review` on. */
  unpin(): void;
  end(): void;
}

/** Joins placement, leases and replicas on one node. The fleet sees a lease as held only once a worker may run. */
export class Ownership implements FleetLeases {
  /** Whether the placement has chosen this node, by service. */
  readonly #chosen = new Map<string, boolean>();
  readonly #holds = new Set<{ readonly service: string; isPinned: boolean }>();
  readonly #recoveryCopies = new Map<string, number>();
  readonly #lone: LoneNode;
  #isEnding = false;

  constructor(private readonly ports: OwnershipPorts) {
    this.#lone = new LoneNode(ports, () => this.review());
  }

  want(service: string, isWanted: boolean): void {
    this.#chosen.set(service, isWanted);
    this.#apply(service);
  }

  /** Decides anew about a service whose records or copy have changed, or about all services. */
  review(service?: string): void {
    for (const name of service === undefined ? this.#chosen.keys() : [service]) this.#apply(name);
  }

  /** Call it when a lease's fencing token or problem has changed. */
  onLeaseChange(service: string): void {
    this.#replica(service)?.wake();
    const { need } = this.#decide(service);
    if (need.kind === "unless alone") this.#bind(service, need);
    this.ports.requestReconcile(service);
  }

  /** See `LoneNode.beginJoin`. */
  beginJoin(): PendingJoin {
    return this.#lone.beginJoin();
  }

  /** Returns the ports that tie a new replica to the placement and the lease. */
  surroundingsOf(service: string): ReplicaSurroundings {
    return surroundingsOf(service, this.ports, () => {
      this.#apply(service);
      this.ports.requestReconcile(service);
    });
  }

  holds(service: string): boolean {
    return this.fenceOf(service) !== undefined;
  }

  /** Returns the fencing token for a worker that starts now; undefined if no worker may start on this node. */
  fenceOf(service: string): number | undefined {
    return this.#decide(service).mayRun ? this.ports.leases.fenceOf(service) : undefined;
  }

  /** A short lease risks a restart after a stall, so only data that can fail over gets one by default. */
  askedLease(service: string): AskedLease {
    const placement = this.ports.placement();
    const futile = placement?.futileFailover();
    if (placement === undefined || futile === "unknown") return "as before";
    const size = placement.desiredState(service)?.size;
    const canFailOver = size?.hasCopies === true && futile !== "two members";
    return failoverAfterIn(size?.where ?? []) ?? (canFailOver ? "shortest" : LEASE_MS);
  }

  ownerSilenceMs(service: string): number {
    return this.#replica(service)?.follower.ownerSilenceMs ?? 0;
  }

  /** Whether this node owns a service's data, and is not giving it up. */
  owns(service: string): boolean {
    const replica = this.#replica(service);
    return replica?.owner !== undefined && replica.mayRun;
  }

  /** Whether the placement wants no instance here, and this node has no lease. False before the first plan. */
  isUnwanted(service: string): boolean {
    return this.#chosen.get(service) === false && this.ports.leases.isIdle(service);
  }

  problem(service: string): string | undefined {
    const problem = this.#mode(service) === "copied" ? this.#replica(service)?.problem : undefined;
    return problem === undefined
      ? this.ports.leases.problem(service)
      : `${problem}. If no other node takes over, see cell help guide data`;
  }

  copyOf(service: string): CopyHint | undefined {
    const copy = this.ports.copies().get(service);
    if (copy === undefined) return undefined;
    // Without a hint, placement would take a node that has lost its copy for the first owner, and wait for it.
    return copy.replica.hint ?? (this.#hasLostCopy(service, copy) ? { epoch: 0, state: "behind" } : undefined);
  }

  isPreparing(service: string): boolean {
    return this.#mode(service) === "copied" && (this.#replica(service)?.isPreparing ?? true);
  }

  isInterrupted(service: string): boolean {
    const copy = this.ports.copies().get(service);
    return copy !== undefined && isInterrupted(copy);
  }

  isLastOwner(service: string): boolean {
    return this.#replica(service)?.isLastOwner ?? false;
  }

  /**
   * Returns how many copies to keep if this node knows no `[cell.data]` of a service: as many as there were when it took
   * over. Undefined unless it recovers the data, or may do so now. See `owner_recovery.ts` in the fleet's core.
   */
  recoveryCopies(service: string): number | undefined {
    if (this.#replica(service)?.owner === undefined) {
      if (!this.#mayRecover(service)) return undefined;
      // Reports may be missing, and a single copy would make all others surplus.
      this.#recoveryCopies.set(service, Math.max(2, 1 + otherCopies(service, this.ports.placement()).length));
    }
    return this.#recoveryCopies.get(service);
  }

  isReplacing(service: string): boolean {
    return this.ports.copies().get(service)?.isReplacing() ?? false;
  }

  /**
   * Only a release with `[cell.data]` can take the data off a drained node, or recover the data of an owner that was
   * interrupted or has lost its copy.
   */
  trialFailure(service: string): string | undefined {
    if (this.#mode(service) !== "uncopied on trial") return undefined;
    const advice = "Let it run with [cell.data] before you remove that table";
    if (this.#isDrainedWithData(service)) return `its data's owner is drained. ${advice}`;
    return this.#needsRecovery(service) ? `its data's owner was interrupted. ${advice}` : undefined;
  }

  /** Whether the records let this node have a copy of a service's data. */
  isCopied(service: string): boolean {
    return this.#mode(service) === "copied";
  }

  /** Throws NOT_FOUND unless `isCopied`. */
  assertCopied(service: string): void {
    if (this.isCopied(service)) return;
    throw new CellError("NOT_FOUND", `the cluster has no service ${service} with [cell.data] in its cell.toml`);
  }

  /**
   * Call it before a worker of a release without `[cell.data]` starts, whose writes are not replicated. Detaches this
   * node's copy. Throws FAILED_PRECONDITION if the copy is in use, may be outdated, or would be left behind by a drain.
   */
  beforeUncopiedStart(service: string): void {
    const copy = this.ports.copies().get(service);
    const role = copy?.disk.state?.role;
    if (copy === undefined || role === undefined || role === "detached") return;
    if (copy.replica.owner !== undefined) {
      const why = "its data is still being copied, and this release has no [cell.data]";
      throw new CellError("FAILED_PRECONDITION", `${why}. If an older cell has deployed it: cell rollback ${service}`);
    }
    const isBehind = role === "follower" || copy.replica.isOvertaken ||
      otherCopies(service, this.ports.placement()).some(({ epoch }) => epoch > copy.replica.hint!.epoch);
    if (isInterrupted(copy) || (isBehind && copy.disk.isIntact() && copy.hasFiles())) {
      const advice = "Deploy it with [cell.data], or on the node that owned the data. " +
        `To start without files here, move ${copy.folder} away`;
      throw new CellError("FAILED_PRECONDITION", `this node has a copy of its data, which may be outdated. ${advice}`);
    }
    if (this.#isDrainedWithData(service)) {
      const advice = "Deploy it with [cell.data], end the drain with cell drain --undo, or use cell move --leave-data";
      throw new CellError(
        "FAILED_PRECONDITION",
        `this node is drained, and has the service's only current files. ${advice}`,
      );
    }
    copy.disk.detach();
    copy.replica.wake();
  }

  /** See `DataGateApi.confirmWrites`. */
  sync(service: string, fence: number): Promise<WriteCoverage> {
    return this.#replica(service)?.sync(fence) ??
      Promise.reject(new CellError("FAILED_PRECONDITION", "this node has no copy of the data"));
  }

  isInUse(service: string): boolean {
    return this.isHeld(service) || this.ports.hasTask(service);
  }

  /** Begins a hold. It is pinned if the service fails on all nodes. */
  hold(service: string): Hold {
    const reports = [...this.ports.placement()?.plan(service)?.reports.values() ?? []].filter(({ isFresh }) => isFresh);
    const isPinned = reports.some(({ status }) => status.attempt?.state === "failed") &&
      reports.every(({ status }) => status.up === 0);
    const hold = { service, isPinned };
    this.#holds.add(hold);
    this.#apply(service);
    return {
      unpin: () => void (hold.isPinned = false),
      end: () => {
        this.#holds.delete(hold);
        this.#apply(service);
      },
    };
  }

  /**
   * Whether a running command needs this node to own the service's data. False once the placement moves the service
   * away, unless files are being replaced or the hold is pinned: a failing service keeps moving between nodes, which
   * would interrupt every command that repairs its data.
   */
  isHeld(service: string): boolean {
    const holds = [...this.#holds].filter((hold) => hold.service === service);
    if (holds.length === 0) return false;
    if (this.isReplacing(service) || holds.some(({ isPinned }) => isPinned)) return true;
    return this.#isPlacedHere(service);
  }

  /**
   * Gives up all data for good, when the agent exits. `drain` stops a service's worker. Resolves when the copies have
   * the last writes, or after `timeoutMs`.
   */
  async releaseAll(drain: (service: string) => void, timeoutMs: number): Promise<void> {
    this.#isEnding = true;
    await Promise.all([...this.ports.copies()].map(([service, { replica }]) => {
      if (replica.owner !== undefined) drain(service);
      return replica.leave(timeoutMs);
    }));
  }

  #replica(service: string): Copy["replica"] | undefined {
    return this.ports.copies().get(service)?.replica;
  }

  /** Whether this node is chosen, has no copy, and has nothing to lose if a node with a copy takes over. */
  #hasLostCopy(service: string, copy: Copy): boolean {
    if (copy.replica.problem === undefined || !this.isCopied(service) || !this.#isPlacedHere(service)) return false;
    if (!otherCopies(service, this.ports.placement()).some(({ state }) => state === "ready")) return false;
    // Files that are no copy may be newer than all copies, so only the user may give them up. A backup has no answered
    // write that a copy lacks if the store lets that copy take over.
    return !copy.hasFiles() || copy.isRestored();
  }

  #mayRecover(service: string): boolean {
    const copy = this.ports.copies().get(service);
    if (copy === undefined || !(copy.disk.state?.role === "follower" || isInterrupted(copy))) return false;
    const placement = this.ports.placement();
    const plan = placement?.plan(service);
    // The plan has no `copies` if the last owner is detached, even while that node is away.
    if (plan?.copies === undefined || plan.trial !== undefined) return false;
    if (plan.reports.get(placement!.selfId)?.status.release !== plan.releases[0]!.id) return false;
    // An absent owner may have run that release, whose writes no copy has.
    return plan.reports.values().every(({ isFresh, status }) =>
      isFresh || status.copy?.state !== "owner" || status.copy.epoch < copy.replica.hint!.epoch
    );
  }

  /** Whether this node was interrupted as the owner, or only followers are left of the previous release's copies. */
  #needsRecovery(service: string): boolean {
    const copy = this.ports.copies().get(service);
    if (copy?.disk.isIntact() && copy.disk.state?.role !== "follower") return isInterrupted(copy);
    if (!this.ports.placement()?.desiredState(service)?.size.trial?.before.hasCopies) return false;
    const others = otherCopies(service, this.ports.placement());
    // A former owner that is away still reports itself as the owner, of an earlier epoch.
    const latest = Math.max(copy?.replica.hint?.epoch ?? 0, ...others.map(({ epoch }) => epoch));
    const hasOwner = others.some(({ state, epoch }) => epoch === latest && (state === "owner" || state === "detached"));
    return !hasOwner && latest > 0;
  }

  /** Whether only its copy keeps a service on this node. Once that is detached, the drain would give the files up. */
  #isDrainedWithData(service: string): boolean {
    const placement = this.ports.placement();
    const node = placement?.plan(service)?.dataNode;
    return node?.spec?.isDrained === true && node.id === placement?.selfId;
  }

  #isPlacedHere(service: string): boolean {
    const placement = this.ports.placement();
    return placement?.plan(service)?.shares.has(placement.selfId) === true;
  }

  #mode(service: string): Mode {
    const placement = this.ports.placement();
    return placement === undefined ? "unknown" : modeOf(placement.desiredState(service));
  }

  #decide(service: string): Decision {
    return decide({
      mode: this.#mode(service),
      isChosen: this.#chosen.get(service),
      isHeld: this.isHeld(service),
      isStopped: this.ports.placement()?.desiredState(service)?.size.isStopped === true,
      replica: this.#replica(service),
    });
  }

  #apply(service: string): void {
    const { placement, wantsLease, need } = this.#decide(service);
    const replica = this.#replica(service);
    if (placement === "chosen" && replica === undefined) this.ports.addCopy(service);
    if (placement !== undefined && !this.#isEnding) replica?.place(placement);
    if (wantsLease !== undefined) this.ports.leases.want(service, wantsLease);
    // A node outside the cluster would never learn of a takeover, so only a lease lets it go on.
    this.#bind(service, this.ports.hasDeparted() ? { kind: "lease" } : need);
  }

  /** Binds the worker to the lease, or exempts it. */
  #bind(service: string, need: Decision["need"]): void {
    const { leases, loneFences } = this.ports;
    if (need.kind === "unless alone") {
      this.#lone.keepFence(service, this.#chosen.get(service));
      need = this.#lone.needOf(service, this.#chosen.get(service));
    } else if (need.kind !== "as before") loneFences.set(service, undefined);
    if (need.kind === "as before") return;
    if (need.kind !== "exempt") return leases.exempt(service, undefined);
    // After a join, the data stays reserved for this node until it has the lease again.
    const letsLapse = need.exemption.isAlone && this.ports.isAlone() === true;
    leases.exempt(service, { ...need.exemption, letsLapse });
  }
}

/**
 * Whether a copy's ownership has ended without a release. After a power cut it may lack writes, or even all files. The
 * owner of reserved data has synced each answered write.
 */
function isInterrupted({ disk, replica }: Copy): boolean {
  return disk.state?.role === "owner" && !disk.state.reservation && replica.owner === undefined && disk.isIntact();
}
