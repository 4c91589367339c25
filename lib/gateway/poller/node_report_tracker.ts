import type { Member, ProcessReading } from "../../service/agent_api/mod.ts";
import { type CellError, MINUTE, SECOND } from "../../base/mod.ts";
import { RecentActivity, type Work } from "../../service/inspect/mod.ts";
import type { NodeReport } from "./node_report.ts";

/** How long a caller stays in the call graph after its last call, which keeps the layout stable. */
const CALL_REMEMBERED_MS = 10 * MINUTE;

/**
 * A node or process counts as silent after this long. It allows for one failed or late poll, as during an agent
 * restart.
 */
export const SILENT_MS = 2 * SECOND;

/** A service that has called another one lately. */
export interface Call {
  readonly from: string;
  readonly to: string;
}

/** All that is known of one node at one moment. */
export interface NodeFacts {
  readonly member: Member;
  /** The node's last report, even if the node has failed since. Undefined before the first. */
  readonly report: NodeReport | undefined;
  /** Whether the node's agent has not answered for `SILENT_MS`, so that the report may be stale. */
  readonly isSilent: boolean;
  /** Why the last poll has failed. */
  readonly error: CellError | undefined;
  /** The instances whose processes have not answered for a while. */
  readonly silentInstances: ReadonlySet<string>;
  /** By instance, the time since its agent had to start it again. */
  readonly restartedMs: ReadonlyMap<string, number>;
  readonly calls: readonly Call[];
  /** Returns the call statistics of the node's processes for about the last `spanMs` before the report. */
  work(spanMs?: number): Work[];
  /** Returns the call statistics for the last `RECENT_MS_MAX`, for the instances that had errors in that time. */
  failingWork(): Work[];
}

/** Remembers the reports of one node. Times are monotonic. */
export class NodeReportTracker {
  #report: NodeReport | undefined;
  #error: CellError | undefined;
  readonly #work = new RecentActivity();
  #silentSince = new Map<string, number>();
  #restartedAt = new Map<string, number>();
  readonly #calls = new Map<string, Call & { atMs: number }>();
  #silentInstances: ReadonlySet<string> = new Set();
  /** When the oldest unanswered poll was sent. */
  #askedAtMs: number | undefined;

  get report(): NodeReport | undefined {
    return this.#report;
  }

  onAsked(nowMs: number): void {
    this.#askedAtMs ??= nowMs;
  }

  /** Records a report. `ended` has the final readings of exited processes. */
  onReport(report: NodeReport, ended: readonly ProcessReading[], nowMs: number): void {
    const silent = report.readings.filter(({ counters }) => counters === null);
    this.#silentSince = new Map(silent.map(({ instance }) => [instance, this.#silentSince.get(instance) ?? nowMs]));
    const hung = [...this.#silentSince].filter(([, sinceMs]) => nowMs - sinceMs >= SILENT_MS);
    this.#silentInstances = new Set(hung.map(([instance]) => instance));
    const restartsBefore = new Map(this.#report?.instances.map(({ instance, restarts }) => [instance, restarts]));
    this.#restartedAt = new Map(report.instances.flatMap(({ instance, restarts }) => {
      const atMs = restarts > (restartsBefore.get(instance) ?? restarts) ? nowMs : this.#restartedAt.get(instance);
      return atMs === undefined ? [] : [[instance, atMs]];
    }));
    for (const { service: to, callers } of this.#work.add([...report.readings, ...ended], nowMs)) {
      for (const { service: from } of callers) this.#calls.set(`${to} ${from}`, { from, to, atMs: nowMs });
    }
    for (const [key, { atMs }] of this.#calls) if (nowMs - atMs > CALL_REMEMBERED_MS) this.#calls.delete(key);
    this.#report = report;
    this.#error = undefined;
    this.#askedAtMs = undefined;
  }

  onError(error: CellError): void {
    this.#error = error;
    // A node that denies permission has still answered, so do not count it as unresponsive.
    if (error.code === "PERMISSION_DENIED") this.#askedAtMs = this.#report = undefined;
  }

  facts(member: Member, nowMs: number): NodeFacts {
    const isSilent = nowMs - (this.#askedAtMs ?? nowMs) >= SILENT_MS;
    const isCurrent = !isSilent && this.#error === undefined && member.state !== "failed" && member.state !== "left";
    return {
      member,
      report: this.#report,
      isSilent,
      error: this.#error,
      silentInstances: this.#silentInstances,
      restartedMs: new Map([...this.#restartedAt].map(([instance, atMs]) => [instance, nowMs - atMs])),
      calls: [...this.#calls.values()],
      work: (spanMs) => isCurrent ? this.#work.last(spanMs) : [],
      failingWork: () => isCurrent ? this.#work.lastOfFailing() : [],
    };
  }
}
