import { MINUTE, SECOND } from "../../../base/mod.ts";
import { nextClock, type Told } from "./shared_state.ts";

/** How long a problem must be present before it is reported, and absent before it is reported as resolved. */
const PATIENCE_MS = 30 * SECOND;
/**
 * How long the dashboard must keep showing past crashes or failed calls before they count as recurring and cause a
 * notification. It shows a single one for only a minute.
 */
const RECURRING_MS = 3 * MINUTE;
/**
 * The delay before reporting a problem that appears, on any node, while a failed node returns. That node's services
 * must start, and its data replicas must catch up.
 */
const RECOVERY_MS = 3 * MINUTE;
/** How long a message may wait to include other pending changes. A message that only resolves problems waits longer. */
const GROUP_MS_MAX = 30 * SECOND;
const RESOLVED_GROUP_MS_MAX = 3 * MINUTE;
/**
 * A problem flaps if it returned this many times, each within `FLAPPING_MS`. It then ends only after being absent for
 * that long, or together with another problem.
 */
const FLAPPING_REPEATS = 2;
const FLAPPING_MS = 10 * MINUTE;

/** The findings that are posted as one problem: those of an outage, the states of a service, or a single one. */
export interface FindingGroup {
  /** Identifies the problem, even when its text and numbers change. */
  readonly key: string;
  /** The worst severity among them, from the table of findings. */
  readonly severity: string;
  /** Whether a node does not answer. */
  readonly isOutage: boolean;
  /** Set if a running service only waits for further replicas, as on a new node. That is reported after `RECURRING_MS`. */
  readonly isStarting?: true | undefined;
  readonly nodes: readonly string[];
  readonly title: string;
  readonly details: readonly string[];
  /** For an outage, the keys of the problems on other nodes that it lists as details. They do not count as resolved. */
  readonly hides: readonly string[];
}

/** The content of one notification: the problems that have begun and ended. */
export interface Message {
  readonly began: readonly FindingGroup[];
  readonly ended: readonly Told[];
}

interface Sighting {
  readonly problem: FindingGroup;
  readonly patienceMs: number;
  readonly firstMs: number;
  readonly lastMs: number;
  /** How long the problem has been active, as a warning or worse. `badMs` is the time as worse. */
  readonly seenMs: number;
  readonly badMs: number;
  /** When it was last seen as more than a warning; `firstMs` if never. */
  readonly lastBadMs: number;
}

/**
 * Tracks how long each problem has lasted since this node began to send notifications, and decides when a message is
 * due. Times are monotonic.
 */
export class ProblemWatch {
  readonly #sightings = new Map<string, Sighting>();
  /** By node, when its outage was last seen. */
  readonly #outageAtMs = new Map<string, number>();
  /** When each destination's pending message began to wait. */
  readonly #waitingSinceMs = new Map<string, number>();
  #nowMs: number;

  constructor(private readonly sinceMs: number) {
    this.#nowMs = sinceMs;
  }

  /**
   * Whether the cluster has no lasting problem worse than a warning. A problem found by this node's first poll may be
   * old, so it counts as lasting at once.
   */
  get isWell(): boolean {
    return !this.#recent().some((one) =>
      one.badMs >= PATIENCE_MS || (isBad(one.problem) && one.firstMs === this.sinceMs)
    );
  }

  observe(problems: readonly FindingGroup[], nowMs: number): void {
    const recent = new Map(this.#recent().map((one) => [one.problem.key, one]));
    const isRecovering = [...recent].some(([key, one]) =>
      one.problem.isOutage && hasLasted(one) && !problems.some((problem) => problem.key === key)
    );
    for (const problem of problems) {
      const before = recent.get(problem.key);
      const isExcused = problem.isStarting && nowMs - (before?.firstMs ?? nowMs) < RECURRING_MS;
      const stepMs = before === undefined || problem.severity === "past" || isExcused ? 0 : nowMs - this.#nowMs;
      this.#sightings.set(problem.key, {
        problem,
        patienceMs: before?.patienceMs ?? (isRecovering && !problem.isOutage ? RECOVERY_MS : PATIENCE_MS),
        firstMs: before?.firstMs ?? nowMs,
        lastMs: nowMs,
        seenMs: (before?.seenMs ?? 0) + stepMs,
        badMs: (before && nowMs - before.lastBadMs <= PATIENCE_MS ? before.badMs : 0) + (isBad(problem) ? stepMs : 0),
        lastBadMs: isBad(problem) ? nowMs : before?.lastBadMs ?? nowMs,
      });
      if (problem.isOutage) this.#outageAtMs.set(problem.nodes[0]!, nowMs);
    }
    for (const [key, { lastMs }] of this.#sightings) if (nowMs - lastMs > FLAPPING_MS) this.#sightings.delete(key);
    for (const [node, atMs] of this.#outageAtMs) if (nowMs - atMs > FLAPPING_MS) this.#outageAtMs.delete(node);
    this.#nowMs = nowMs;
  }

  /**
   * Returns the problems that were reported together with a node's outage, and have ended while that node is still
   * down. Their end gets no notification of its own.
   */
  outlasted(told: readonly Told[]): Told[] {
    const isAway = (node: string): boolean => this.#outageAtMs.get(node) === this.#nowMs;
    return told.filter((one) => isOpen(one) && this.#isOver(one) && one.causes.some(isAway));
  }

  /** Returns the message that is due for the destination `id`. `told` is what was already reported to it. */
  messageFor(id: string, told: readonly Told[]): Message | undefined {
    const open = new Map(told.filter(isOpen).map((one) => [one.key, one]));
    const present = this.#recent().filter((one) =>
      one.lastMs === this.#nowMs && isUntold(one, open.get(one.problem.key))
    );
    const began = present.filter(hasLasted).map(({ problem }) => problem);
    const absent = [...open.values()].filter((one) => this.#absentMs(one) >= PATIENCE_MS);
    // An all-clear without the flapping problems would say that they go on.
    const ended = absent.some((one) => this.#isOver(one)) ? absent : [];
    if (began.length + ended.length === 0) return void this.#waitingSinceMs.delete(id);

    const isComing = present.some((one) => !hasLasted(one) && one.problem.severity !== "past");
    const isGoing = [...open.values()].some((one) =>
      !absent.includes(one) &&
      (this.#absentMs(one) > 0 || ended.some(({ nodes }) => nodes.some((node) => one.causes.includes(node))))
    );
    if (!this.#waitingSinceMs.has(id)) this.#waitingSinceMs.set(id, this.#nowMs);
    const waitedMs = this.#nowMs - this.#waitingSinceMs.get(id)!;
    if ((isComing || isGoing) && waitedMs < (began.length > 0 ? GROUP_MS_MAX : RESOLVED_GROUP_MS_MAX)) return undefined;
    return { began, ended: [...ended, ...told.filter((one) => one.state === "ended" && this.#isOver(one))] };
  }

  #recent(): Sighting[] {
    return [...this.#sightings.values()].filter(({ lastMs }) => this.#nowMs - lastMs < PATIENCE_MS);
  }

  #isOver(told: Told): boolean {
    return this.#absentMs(told) >= (told.repeats >= FLAPPING_REPEATS ? FLAPPING_MS : PATIENCE_MS);
  }

  /** Returns how long a problem has been absent. Time during which an outage hid it does not count. */
  #absentMs({ key, nodes }: Told): number {
    const hiddenAtMs = nodes.flatMap((node) => this.#outageAtMs.get(node) ?? []);
    for (const { problem, lastMs } of this.#sightings.values()) {
      if (problem.hides.includes(key)) hiddenAtMs.push(lastMs);
    }
    return this.#nowMs - Math.max(this.#sightings.get(key)?.lastMs ?? this.sinceMs, ...hiddenAtMs);
  }
}

/** Returns the updated entries for a URL's list of reported problems, after a message was delivered to that URL. */
export function toldBy({ began, ended }: Message, told: readonly Told[], wallMs: number): Told[] {
  const outages = began.filter(({ isOutage }) => isOutage).flatMap(({ nodes }) => nodes);
  const opened = began.map((problem): Told => {
    const { key, title, nodes, isOutage } = problem;
    const before = told.find((one) => one.key === key);
    const isSoon = before !== undefined && wallMs - before.clock < FLAPPING_MS;
    return {
      key,
      title,
      nodes,
      state: isBad(problem) ? "bad" : "warn",
      causes: isOutage ? [] : outages,
      repeats: isSoon ? before.repeats + Number(!isOpen(before)) : 0,
      clock: nextClock(before, wallMs),
    };
  });
  return [...opened, ...ended.map((one): Told => ({ ...one, state: "resolved", clock: nextClock(one, wallMs) }))];
}

/** Whether a problem must be reported: it is new, has become worse, or has long since dropped to a warning. */
function isUntold({ problem, badMs, lastMs, lastBadMs }: Sighting, told: Told | undefined): boolean {
  if (told === undefined) return true;
  if (told.state === "warn") return isBad(problem) && badMs >= PATIENCE_MS;
  return !isBad(problem) && lastMs - lastBadMs >= FLAPPING_MS;
}

function hasLasted({ seenMs, patienceMs, firstMs, lastMs }: Sighting): boolean {
  return seenMs >= patienceMs || lastMs - firstMs >= RECURRING_MS;
}

/** Whether a problem is more severe than a warning. */
export function isBad({ severity }: FindingGroup): boolean {
  return severity === "problem";
}

/** Whether a reported problem has not ended. */
function isOpen({ state }: Told): boolean {
  return state === "warn" || state === "bad";
}
