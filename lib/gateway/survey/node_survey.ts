import type { Member, ProcessReading } from "../../agent_api/mod.ts";
import { type CellError, MINUTE } from "../../base/mod.ts";
import { RecentWork, type Work } from "../../machine/mod.ts";
import type { NodeReport } from "./node_report.ts";

/** A caller stays in the picture for this long after its last call, so that the picture stands still. */
const CALL_REMEMBERED_MS = 10 * MINUTE;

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
  /** The time since that report, or since the survey of the node began. */
  readonly reportAgeMs: number;
  /** Why the last look has failed. */
  readonly error: CellError | undefined;
  /** By instance, for how long its process has not answered. */
  readonly silentMs: ReadonlyMap<string, number>;
  /** By instance, the time since its agent had to start it again. */
  readonly restartedMs: ReadonlyMap<string, number>;
  readonly calls: readonly Call[];
  /** The work of about the last `spanMs` before the report. */
  work(spanMs?: number): Work[];
}

/** Remembers the reports of one node. Times are monotonic. */
export class NodeSurvey {
  #report: NodeReport | undefined;
  #error: CellError | undefined;
  readonly #work = new RecentWork();
  #silentSince = new Map<string, number>();
  #restartedAt = new Map<string, number>();
  readonly #calls = new Map<string, Call & { atMs: number }>();

  constructor(private reportedAtMs: number) {}

  get report(): NodeReport | undefined {
    return this.#report;
  }

  /** `ended` are the last readings of processes that are gone. */
  onReport(report: NodeReport, ended: readonly ProcessReading[], nowMs: number): void {
    const silent = report.readings.filter(({ counters }) => counters === null);
    this.#silentSince = new Map(silent.map(({ instance }) => [instance, this.#silentSince.get(instance) ?? nowMs]));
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
    this.reportedAtMs = nowMs;
  }

  onError(error: CellError): void {
    this.#error = error;
  }

  facts(member: Member, nowMs: number): NodeFacts {
    const ages = (times: Map<string, number>, untilMs: number) =>
      new Map([...times].map(([instance, atMs]) => [instance, untilMs - atMs]));
    const isCurrent = this.#error === undefined && member.state !== "failed" && member.state !== "left";
    return {
      member,
      report: this.#report,
      reportAgeMs: nowMs - this.reportedAtMs,
      error: this.#error,
      silentMs: ages(this.#silentSince, this.reportedAtMs),
      restartedMs: ages(this.#restartedAt, nowMs),
      calls: [...this.#calls.values()],
      work: (spanMs) => isCurrent ? this.#work.last(spanMs) : [],
    };
  }
}
