import type { CodeRecord, SizeRecord } from "./record_types.ts";
import { isCanaryStopped } from "./canary.ts";
import { RELEASES_KEPT } from "./record_body_codec.ts";
import { attemptOf, hasPassed, isHeard, type Plan, type Report } from "./service_plan.ts";
import { RolloutWaves, SILENCE_MS_MAX, type WaveProgress } from "./rollout_waves.ts";

/** Follows how far the changes of one service have come on the chosen nodes: a release on trial, a restart, any other. */
export class RolloutTracker {
  readonly release = new RolloutWaves();
  readonly restart = new RolloutWaves();
  /** Since when each live node that was chosen has not taken the service up. */
  readonly #unheard = new Map<string, number>();
  #unheardAtMs = Infinity;
  #change = "";
  #changedAtMs = 0;
  /** When the last release was on trial. */
  #triedAtMs = 0;

  /** When time alone changes the result of `follow`. */
  get nextAtMs(): number {
    return Math.min(this.release.nextAtMs, this.restart.nextAtMs, this.#unheardAtMs);
  }

  follow(plan: Plan, nowMs: number): void {
    const { trial, size, reports, live } = plan;
    // A node can restart before gossip has missed it. It gets the same time as one that returns.
    const starts = live.map((node) => `${node}@${reports.get(node)?.node.startedAtMs}`);
    const change = [plan.releases[0]?.id, size.id, ...starts].join();
    if (change !== this.#change) [this.#change, this.#changedAtMs] = [change, nowMs];
    if (trial !== undefined) this.#triedAtMs = nowMs;
    const ofRelease = (node: string): WaveProgress => {
      const state = attemptOf(reports.get(node), trial)?.state;
      if (state === "skipped" || hasPassed(reports.get(node), trial)) return "over";
      return state === undefined ? "unheard" : "busy";
    };
    const rolling = isCanaryStopped(plan) ? undefined : trial;
    this.release.follow(rolling?.id ?? "", rolling === undefined ? [] : live, ofRelease, nowMs);
    const ofRestart = (node: string): WaveProgress => restartProgress(reports.get(node), size);
    this.restart.follow(String(size.restarts), size.restarts === 0 ? [] : live, ofRestart, nowMs);
    this.#followUnheard(plan, nowMs);
  }

  /** The nodes whose replicas other nodes have to run, because they do not answer to being chosen. */
  silentAt(nowMs: number): Set<string> {
    return new Set([...this.#unheard].filter(([, sinceMs]) => nowMs >= sinceMs + SILENCE_MS_MAX).map(([node]) => node));
  }

  /** When a node that has said nothing of the last change counts as silent. */
  get silenceEndsAtMs(): number {
    return this.#changedAtMs + SILENCE_MS_MAX;
  }

  /** When a command stops waiting for the surplus to end. */
  get surplusEndsAtMs(): number {
    return Math.max(this.#changedAtMs, this.#triedAtMs) + SILENCE_MS_MAX;
  }

  /** The code record with the end of its roll-out, once the reports show one. */
  rolloutResult({ code, trial, failure, reports, shares }: Plan): CodeRecord | undefined {
    if (failure !== undefined) {
      const why = { node: failure.node.name, reason: failure.status.attempt!.reason };
      return { ...code, phase: "undone", releases: code.releases.slice(1), failure: why };
    }
    // A release that every node has skipped has proved nothing.
    const isProved = this.release.isOver && [...shares.keys()].some((node) => hasPassed(reports.get(node), trial));
    return isProved ? { ...code, phase: "done", releases: code.releases.slice(0, RELEASES_KEPT) } : undefined;
  }

  /** A silent node stays so when it is chosen no longer. Else a silent substitute would be chosen again and again. */
  #followUnheard({ live, candidates, reports, silent }: Plan, nowMs: number): void {
    for (const node of live) if (!this.#unheard.has(node)) this.#unheard.set(node, nowMs);
    this.#unheardAtMs = Infinity;
    for (const [node, sinceMs] of this.#unheard) {
      const isAwaited = silent?.has(node)
        ? candidates.some(({ id, isLive }) => id === node && isLive)
        : live.includes(node);
      if (!isAwaited || isHeard(reports.get(node))) this.#unheard.delete(node);
      else if (!silent?.has(node)) this.#unheardAtMs = Math.min(this.#unheardAtMs, sinceMs + SILENCE_MS_MAX);
    }
  }
}

/** Whether a node's restart has failed. The nodes of later waves keep their instances until it has worked. */
export function failsToRestart({ status }: Report, size: SizeRecord): boolean {
  return status.attempt?.state === "failed" && status.size === size.id && status.restarts !== size.restarts;
}

function restartProgress(report: Report | undefined, size: SizeRecord): WaveProgress {
  // A node that gets the service now starts fresh instances anyway.
  if (report?.status.isHeld !== true) return "over";
  const { status } = report;
  if (failsToRestart(report, size)) return "busy";
  if (status.attempt !== undefined) return "over";
  if (status.size === size.id && !status.isSettled) return "busy";
  return status.restarts === size.restarts ? "over" : "unheard";
}
