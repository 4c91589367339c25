import type { Member, ProcessReading } from "../../service/agent_api/mod.ts";
import { type CellError, MINUTE, SECOND } from "../../base/mod.ts";
import { RecentActivity, type Work } from "../../service/inspect/mod.ts";
import type { NodeReport } from "./node_report.ts";

/** A caller stays in the picture for this long after its last call, so that the picture stands still. */
const CALL_REMEMBERED_MS = 10 * MINUTE;

/** A poll may fail or be late once, as while an agent restarts. */
export const SILENT_MS = 2 * SECOND;

/** A service that has called another one lately. */
export interface Call {
  readonly from: string;
  readonly to: string;
}

/** All that is known of one node at one moment. */
export interface NodeFacts {
  readonly member: Member;
  /** The last one, also of a node that has failed since. Undefined before the first. */
  readonly report: NodeReport | undefined;
  /** Its agent has left questions unanswered for a while, so the report may be untrue. */
  readonly isSilent: boolean;
  /** Why the last poll has failed. */
  readonly error: CellError | undefined;
  /** The instances whose processes have not answered for a while. */
  readonly silentInstances: ReadonlySet<string>;
  /** By instance, the time since its agent had to start it again. */
  readonly restartedMs: ReadonlyMap<string, number>;
  readonly calls: readonly Call[];
  /** The work of about the last `spanMs` before the report. */
  work(spanMs?: number): Work[];
  /** The work of the last `RECENT_MS_MAX`, of the instances that had errors in it. */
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
  /** When the oldest question without an answer was asked. */
  #askedAtMs: number | undefined;

  get report(): NodeReport | undefined {
    return this.#report;
  }

  onAsked(nowMs: number): void {
    this.#askedAtMs ??= nowMs;
  }

  /** `ended` are the last readings of processes that are gone. */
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
    // A refusal is an answer.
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
