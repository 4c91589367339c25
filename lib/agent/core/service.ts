import { Capacity } from "./capacity.ts";
import { dueOf, nextDeadlineAt } from "./deadlines.ts";
import type { ExitStatus } from "./effect.ts";
import type { CallCounts } from "./error_rate.ts";
import { endReason } from "./exit_reason.ts";
import { Gap } from "./gap.ts";
import { idleSurplus } from "./idle.ts";
import { retryNews } from "./news.ts";
import { plan, relieved } from "./replacement.ts";
import type { Slot } from "./slot.ts";
import { type FoundInstance, Slots } from "./slots.ts";
import { serviceView } from "./service_view.ts";
import type { ScalingAdvice, ServiceSpec } from "./spec.ts";
import { hasPredecessor, heirs } from "./succession.ts";
import { Trial } from "./trial.ts";
import type { Turn } from "./turn.ts";
import type { LoadReport } from "./view.ts";
import { Wanted } from "./wanted.ts";

/**
 * One service: what is wanted of it, its slots, and how the one becomes the other. Slots say what happened to them; what
 * follows from it for the service is decided here, and `reconcile` is the only place that adds slots or gives them up.
 */
export class Service {
  readonly wanted = new Wanted();
  readonly slots: Slots;
  readonly trial: Trial;
  readonly gap = new Gap();
  readonly #capacity = new Capacity();
  /** Somebody waits for an instance. */
  isAwaited = false;
  /** Why the last one that somebody waited for did not come up. */
  failure: string | undefined;

  constructor(readonly name: string) {
    this.slots = new Slots(name);
    this.trial = new Trial(name, this.wanted, this.slots);
  }

  get isUp(): boolean {
    return this.slots.all().some(({ isUp }) => isUp);
  }

  /** Nothing is left to look after. */
  get isForgotten(): boolean {
    return this.wanted.spec === undefined && this.slots.size === 0;
  }

  setSpec(spec: ServiceSpec | undefined): void {
    const { replicas } = this.wanted.spec ?? {};
    // An idle service that got a new release keeps what was started to try it, until that has been idle too.
    this.wanted.change(spec, (active) => active.some((release) => this.trial.hasProved(release)) ? 1 : 0);
    // The agent before this one has started them for a reason.
    if (replicas === undefined) this.wanted.keep(this.wanted.active.map(({ number }) => this.slots.of(number).length));
    this.failure = undefined;
    if (spec === undefined) return;
    const isTried = this.trial.setCandidate(this.wanted.candidate);
    if (isTried) this.gap.begin(this.isUp);
    if (isTried || spec.replicas !== replicas) this.#capacity.prove(this.slots);
  }

  /** Takes over a process that somebody else started. Says whether there was room for it. */
  adopt(number: number, found: FoundInstance, turn: Turn): boolean {
    const slot = this.slots.adopt(number, found, turn.now);
    if (typeof slot === "string") return slot === "known";
    turn.emit({ kind: "ping", id: slot.id });
    return true;
  }

  demand(turn: Turn): void {
    if (this.isUp || this.wanted.isNothing) return;
    this.isAwaited = true;
    this.failure = undefined;
    this.wanted.demand();
    this.reconcile(turn);
  }

  /** Forgets what calls and idleness have made of the number of instances. */
  rescale(turn: Turn): void {
    this.wanted.reset();
    this.reconcile(turn);
  }

  advise(advice: ScalingAdvice, turn: Turn): void {
    for (const slot of this.slots.values()) slot.latencyMs = advice.latenciesMs.get(slot.id.number) ?? 0;
    if (advice.count > this.wanted.target && this.wanted.spec?.isScaled) this.#capacity.prove(this.slots);
    // A caller that waits needs an instance, whatever the autoscaler has seen.
    this.wanted.advise({ ...advice, count: Math.max(advice.count, Number(this.isAwaited)) });
    this.reconcile(turn);
  }

  /** Replaces every process by a fresh one, and tries again where that had been given up. */
  restart(turn: Turn): void {
    this.failure = undefined;
    this.gap.begin(this.isUp);
    this.#capacity.prove(this.slots);
    for (const slot of this.slots.all()) {
      if (slot.isLeaving) continue;
      if (slot.hasProcess) slot.isStale = true;
      else slot.revive(turn.now);
    }
    this.reconcile(turn);
  }

  /** Replaces the process of one slot, as a restart does. */
  renew(slot: Slot, turn: Turn): void {
    if (!slot.isUp) return;
    slot.isStale = true;
    this.reconcile(turn);
  }

  /**
   * The instances have begun beside those before them and lack something because of that: replaces them once more, and from
   * now on after the end of the old ones.
   */
  turnRound(reason: string, turn: Turn): void {
    turn.tell("warn", this.name, reason);
    this.#replaceAfter(turn);
    this.restart(turn);
  }

  onSpawned(slot: Slot, pid: number, turn: Turn): void {
    if (slot.phase !== "spawning") return;
    slot.begin(pid, turn.now);
    if (slot.isLeaving) this.#drain(slot, turn);
  }

  /** A process is ready to run the service's code, and asks whether it may. */
  onHeld(slot: Slot, turn: Turn): void {
    if (slot.phase !== "starting" && slot.phase !== "held") return;
    slot.hold(turn.now);
    this.reconcile(turn);
  }

  onSpawnFailed(slot: Slot, reason: string, turn: Turn): void {
    if (slot.phase !== "spawning") return;
    const text = `could not be started: ${reason}`;
    if (this.#isGivenUp(slot, text, turn)) return;
    slot.failSpawn(text, turn);
    this.#onFailed(slot, text, turn);
  }

  onServing(slot: Slot, species: string | undefined, turn: Turn): void {
    if (slot.phase !== "starting") return;
    const tookMs = Math.round(turn.now - slot.since);
    slot.serve(species, turn.now);
    this.isAwaited = false;
    this.failure = undefined;
    turn.tell("info", slot.id, slot.isAdopted ? `is up, found as pid ${slot.pid}` : `is up after ${tookMs} ms`);
    this.reconcile(turn);
  }

  onHeartbeat(slot: Slot, load: LoadReport, ageMs: number, turn: Turn): void {
    const before = slot.reason;
    if (slot.phase === "starting") this.onServing(slot, undefined, turn);
    slot.onHeartbeat(load, ageMs, turn);
    if (slot.reason !== undefined && before === undefined) turn.tell("warn", slot.id, slot.reason);
    if (this.trial.rollout !== undefined) this.reconcile(turn);
    else this.#stopIdle(turn);
  }

  onExit(slot: Slot, status: ExitStatus, turn: Turn): void {
    const reason = endReason(slot, status);
    const isExcluded = status.exclusion !== undefined;
    if (isExcluded) this.#capacity.disprove(slot, this.slots.get(status.exclusion.holder));
    if (isExcluded && (this.#canWait(slot, turn) || this.#isTooMany(slot, reason, turn))) this.slots.remove(slot);
    else if (!this.#isGivenUp(slot, reason, turn)) {
      if (isExcluded) slot.giveUp(reason, turn.now);
      else slot.fail(reason, turn);
      this.#onFailed(slot, reason, turn);
    }
    // What others could not have may be free now.
    if (!isExcluded) { for (const other of this.slots.all()) if (other.isExcluded) other.retry(turn.now); }
    this.reconcile(turn);
  }

  onPingAnswered(slot: Slot, counts: CallCounts, turn: Turn): void {
    slot.onPingAnswered(counts, turn.now);
    if (slot.isAdopted) this.onServing(slot, undefined, turn);
    if (this.trial.rollout !== undefined) this.reconcile(turn);
  }

  /** Does what time alone asks for. */
  tick(turn: Turn): void {
    for (const slot of this.slots.all()) this.#onTime(slot, turn);
    this.reconcile(turn);
  }

  /** Slots that want a process now. Of releases whose successor has proved itself, nothing is started any more. */
  ready(now: number): Slot[] {
    return this.slots.all().filter((slot) =>
      slot.phase === "waiting" && slot.startAt <= now && !this.trial.hasSucceeded(slot.release)
    );
  }

  /** Whether a process that is started now has to wait for the end of others before it runs the service's code. */
  holds(slot: Slot): boolean {
    return this.wanted.spec?.swap === "after" && this.slots.all().some((other) => other !== slot && other.hasProcess);
  }

  /** When to call `tick`. */
  nextTickAt({ now, options }: Turn): number {
    if (this.wanted.spec === undefined && this.slots.all().some(({ isLeaving }) => !isLeaving)) return now;
    const stepAt = this.trial.rollout?.nextAt() ?? Infinity;
    return Math.min(stepAt > now ? stepAt : Infinity, nextDeadlineAt(this.slots.values(), now, options));
  }

  /** Leaves out a time in which nobody could listen. */
  postpone(lostMs: number): void {
    for (const slot of this.slots.values()) slot.postpone(lostMs);
    this.trial.rollout?.postpone(lostMs);
  }

  /** Makes the slots what is wanted: judges the candidate, adds slots, gives up others. */
  reconcile(turn: Turn): void {
    for (const slot of this.slots.values()) slot.settle(turn);
    this.trial.step(turn);
    for (const release of this.wanted.spec?.releases ?? []) {
      const { create, leave } = plan(this.slots.of(release.number), this.trial.wantedOf(release));
      for (let count = 0; count < create; count++) this.slots.add(release.number, turn.now);
      for (const slot of leave) this.#leave(slot, turn);
    }
    for (const slot of this.#retired()) this.#leave(slot, turn);
    for (const slot of heirs(this.slots, this.trial)) {
      slot.proceed(turn.now);
      turn.emit({ kind: "proceed", id: slot.id });
    }
    this.gap.see(this.isUp, turn.now);
    if (this.gap.isOpen && serviceView(this).phase === "settled") this.gap.end();
  }

  /**
   * Slots of releases that nobody wants any more, without those that still stand in for their successors. Successors that
   * begin after their end need no stand-in, but their end.
   */
  #retired(): Slot[] {
    const { wanted, slots } = this;
    const retired = slots.all().filter((slot) => !slot.isLeaving && !wanted.isKnown(slot.release));
    const successor = wanted.active.at(-1)?.number;
    return successor === undefined || wanted.isNothing || wanted.spec?.swap === "after"
      ? retired
      : relieved(retired, { number: successor, slots: slots.of(successor), target: wanted.target });
  }

  /** Ends what has had nothing to do, except while the service is being changed. */
  #stopIdle(turn: Turn): void {
    const { wanted, slots } = this;
    const { spec, active, minimum } = wanted;
    if (spec === undefined || wanted.target <= minimum || slots.all().some(({ isStale }) => isStale)) return;
    const surplus = idleSurplus(active.map(({ number }) => slots.of(number)), spec.idleMs);
    // The autoscaler would replace one idle instance among busy ones.
    if ((spec.isScaled === true && surplus < wanted.target) || !wanted.reduce(surplus)) return;
    turn.tell("info", this.name, `idle: ${wanted.target} of ${spec.replicas} instances stay`);
    this.reconcile(turn);
  }

  #onTime(slot: Slot, turn: Turn): void {
    const due = dueOf(slot, turn);
    switch (due.kind) {
      case "nothing":
        return;
      case "kill":
        return this.#kill(slot, due.reason, turn);
      case "retry":
        return slot.retry(turn.now);
      case "ping":
        turn.tell("warn", slot.id, `${slot.reason}: asking whether it lives`);
        return turn.emit({ kind: "ping", id: slot.id });
    }
  }

  #kill(slot: Slot, reason: string, turn: Turn): void {
    if (slot.phase !== "killing") turn.tell("error", slot.id, `${reason}; it is killed`);
    slot.kill(reason, turn.now);
    turn.emit({ kind: "kill", id: slot.id, reason });
    this.#abortFor(slot, reason, turn);
  }

  #drain(slot: Slot, turn: Turn): void {
    slot.drain(turn.now);
    turn.emit({ kind: "drain", id: slot.id });
  }

  /** Gives a slot up. */
  #leave(slot: Slot, turn: Turn): void {
    if (slot.isLeaving) return;
    slot.isLeaving = true;
    if (!slot.hasProcess) this.slots.remove(slot);
    else if (slot.phase === "starting" || slot.phase === "held" || slot.phase === "up") this.#drain(slot, turn);
  }

  /** After the end of a process: whether its slot ends with it. */
  #isGivenUp(slot: Slot, reason: string, turn: Turn): boolean {
    if (!slot.isLeaving && !slot.isStale && !this.trial.isTrying(slot) && !this.#undoRestart(slot, reason, turn)) {
      return false;
    }
    this.slots.remove(slot);
    turn.tell("info", slot.id, `ended: ${reason}`);
    this.#abortFor(slot, reason, turn);
    return true;
  }

  /**
   * After a process that could not have what another one holds: whether it can have that after the end of the other one.
   * Then the service is replaced in this order from now on.
   */
  #canWait(slot: Slot, turn: Turn): boolean {
    const { spec } = this.wanted;
    if (spec === undefined || spec.swap === "beside" || slot.isLeaving || slot.isHeir) return false;
    if (!hasPredecessor(slot, this.slots, this.trial)) return false;
    turn.tell("info", slot.id, "needs what the one before it has: it is started again, after the end of that one");
    if (spec.swap !== "after") this.#replaceAfter(turn);
    return true;
  }

  #replaceAfter(turn: Turn): void {
    this.wanted.replaceAfter();
    turn.emit({ kind: "remember", service: this.name, swap: "after" });
  }

  /**
   * After a process that could not have what another one holds: whether more instances are wanted than can run beside each
   * other. Then no more are wanted from now on.
   */
  #isTooMany(slot: Slot, reason: string, turn: Turn): boolean {
    const replicas = this.#capacity.without(slot, this.slots);
    if (slot.isLeaving || replicas >= this.trial.wantedOfNumber(slot.release)) return false;
    this.wanted.limit(replicas);
    const text = `${reason}. Instances wanted from now on: ${replicas}`;
    turn.tell("error", slot.id, text);
    turn.emit({ kind: "limit", service: this.name, replicas, reason: `${this.name}@${slot.id.number} ${text}` });
    return true;
  }

  /**
   * A restart fails with the first fresh process that does: the instances of before stay. Says whether they are enough
   * without the slot.
   */
  #undoRestart(slot: Slot, reason: string, turn: Turn): boolean {
    const before = this.slots.all().filter(({ isStale, isLeaving }) => isStale && !isLeaving);
    if (before.length === 0 || slot.hasSettled) return false;
    for (const other of before) other.isStale = false;
    turn.emit({ kind: "undone", service: this.name, reason: `${this.name}@${slot.id.number} ${reason}` });
    return this.slots.of(slot.release).length > this.wanted.target;
  }

  #abortFor(slot: Slot, reason: string, turn: Turn): void {
    if (!this.trial.fail(slot, reason, turn)) return;
    this.#disappoint(slot, reason);
    this.reconcile(turn);
  }

  #onFailed(slot: Slot, reason: string, turn: Turn): void {
    const { level, message } = retryNews(slot, turn.now);
    turn.tell(level, slot.id, message);
    this.#disappoint(slot, reason);
  }

  /** Whoever waits for an instance learns why it does not come, unless another one has come. */
  #disappoint(slot: Slot, reason: string): void {
    if (!this.isAwaited || this.isUp) return;
    if (this.trial.isOf(slot) && this.wanted.active.length > 0) return;
    this.isAwaited = false;
    this.failure = reason;
  }
}
