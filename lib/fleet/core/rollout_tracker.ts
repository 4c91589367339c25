import type { CodeRecord, SizeRecord } from "./record_types.ts";
import { isCanaryStopped } from "./canary.ts";
import { RELEASES_KEPT } from "./record_body_codec.ts";
import { attemptOf, hasPassed, isHeard, type Plan, type Report } from "./service_plan.ts";
import { undoneCode } from "./service_record_edits.ts";
import { RolloutWaves, silenceMsAt, type WaveProgress } from "./rollout_waves.ts";

/**
 * Tracks the progress of a service's changes on its chosen nodes: a release on trial, a restart, or any other change.
 */
export class RolloutTracker {
  readonly release = new RolloutWaves((node) => this.#silenceMsOf(node));
  readonly restart = new RolloutWaves((node) => this.#silenceMsOf(node));
  /** When the wait began for each chosen live node that has not yet reported having the service. */
  readonly #unheard = new Map<string, number>();
  #unheardAtMs = Infinity;
  #change = "";
  #changedAtMs = 0;
  /** When the last release was on trial. */
  #triedAtMs = 0;
  /** The round trips to the service's nodes that are on slow paths. */
  #slowRttsMs = new Map<string, number>();
  /** The longest silence that any of the chosen nodes is allowed. */
  #silenceMs = silenceMsAt(undefined);

  /** The next time at which `follow` can change its result without new input. */
  get nextAtMs(): number {
    return Math.min(this.release.nextAtMs, this.restart.nextAtMs, this.#unheardAtMs);
  }

  follow(plan: Plan, nowMs: number): void {
    const { trial, size, reports, live } = plan;
    this.#slowRttsMs = new Map(plan.candidates.flatMap(({ id, slowRttMs }) => slowRttMs ? [[id, slowRttMs]] : []));
    this.#silenceMs = silenceMsAt(live.reduce((maxMs, node) => Math.max(maxMs, this.#slowRttsMs.get(node) ?? 0), 0));
    // Include each agent's start time, so that a restart resets the silence timeout even if gossip never saw the node
    // fail.
    const starts = live.map((node) => `${node}@${reports.get(node)?.node.startedAtMs}`);
    const change = [plan.releases[0]?.id, size.id, ...starts].join();
    if (change !== this.#change) {
      this.#change = change;
      this.#changedAtMs = nowMs;
    }
    if (trial !== undefined) this.#triedAtMs = nowMs;
    const ofRelease = (node: string): WaveProgress => {
      const state = attemptOf(reports.get(node), trial)?.state;
      if (state === "skipped" || hasPassed(reports.get(node), trial)) return "over";
      return state === undefined ? "unheard" : "busy";
    };
    const rolling = isCanaryStopped(plan) ? undefined : trial;
    const firstWaveSize = plan.isRollback ? live.length : 1;
    this.release.follow(rolling?.id ?? "", rolling === undefined ? [] : live, ofRelease, nowMs, firstWaveSize);
    const ofRestart = (node: string): WaveProgress => restartProgress(reports.get(node), size);
    this.restart.follow(String(size.restarts), size.restarts === 0 ? [] : live, ofRestart, nowMs);
    this.#followUnheard(plan, nowMs);
  }

  /** Returns the chosen nodes that have not responded in time. Other nodes must run their replicas. */
  silentAt(nowMs: number): Set<string> {
    return new Set(
      [...this.#unheard].filter(([node, sinceMs]) => nowMs >= sinceMs + this.#silenceMsOf(node)).map(([node]) => node),
    );
  }

  /** The time at which a node that has not reported on the last change counts as silent. */
  get silenceEndsAtMs(): number {
    return this.#changedAtMs + this.#silenceMs;
  }

  /** The time at which a command stops waiting for surplus replicas to stop. */
  get surplusEndsAtMs(): number {
    return Math.max(this.#changedAtMs, this.#triedAtMs) + this.#silenceMs;
  }

  /**
   * Returns the code record marked "done" or "undone" once the nodes' reports decide the roll-out; otherwise undefined.
   */
  rolloutResult({ code, trial, failure, reports, shares }: Plan): CodeRecord | undefined {
    if (failure !== undefined) {
      return undoneCode(code, { node: failure.node.name, reason: failure.status.attempt!.reason });
    }
    // The release must have passed on at least one node; it is not enough that all nodes skipped it.
    const isProved = this.release.isOver && [...shares.keys()].some((node) => hasPassed(reports.get(node), trial));
    return isProved ? { ...code, phase: "done", releases: code.releases.slice(0, RELEASES_KEPT) } : undefined;
  }

  #silenceMsOf(node: string): number {
    return silenceMsAt(this.#slowRttsMs.get(node));
  }

  /**
   * Updates `#unheard`, the chosen nodes that have not reported. A node that has timed out stays listed when it is no
   * longer chosen, or the placement would choose it again and again.
   */
  #followUnheard({ live, candidates, reports, silent }: Plan, nowMs: number): void {
    for (const node of live) {
      if (!this.#unheard.has(node) && !isHeard(reports.get(node))) this.#unheard.set(node, nowMs);
    }
    this.#unheardAtMs = Infinity;
    for (const [node, sinceMs] of this.#unheard) {
      const isAwaited = silent?.has(node)
        ? candidates.some(({ id, isLive }) => id === node && isLive)
        : live.includes(node);
      if (!isAwaited || isHeard(reports.get(node))) this.#unheard.delete(node);
      else if (!silent?.has(node)) this.#unheardAtMs = Math.min(this.#unheardAtMs, sinceMs + this.#silenceMsOf(node));
    }
  }
}

/** Whether a node's restart has failed. The nodes of later waves keep their instances until it has worked. */
export function failsToRestart({ status }: Report, size: SizeRecord): boolean {
  return status.attempt?.state === "failed" && status.size === size.id && status.restarts !== size.restarts;
}

function restartProgress(report: Report | undefined, size: SizeRecord): WaveProgress {
  // A node that does not have the service yet needs no restart, because it will start fresh instances anyway.
  if (report?.status.isHeld !== true) return "over";
  const { status } = report;
  if (failsToRestart(report, size)) return "busy";
  if (status.attempt !== undefined) return "over";
  if (status.size === size.id && !status.isSettled) return "busy";
  return status.restarts === size.restarts ? "over" : "unheard";
}
