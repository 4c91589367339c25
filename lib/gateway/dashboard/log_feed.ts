import type { LogQuery, Member, RemoteLogLine } from "../../service/agent_api/mod.ts";
import { MS, SECOND, toCellError } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import type { NodeFacts } from "../poller/mod.ts";
import { logRowOf, wordsOf } from "./log_rows.ts";
import type { LogBatch, LogRow } from "./overview_types.ts";

/** The interval at which batches of log lines are sent to the dashboard. */
export const BATCH_MS = 250 * MS;
/** The maximum number of lines in a batch, since more would stall the page. The newest are kept. */
export const BATCH_ROWS_MAX = 250;
/** The maximum number of logs that one page follows. Each service has one log per node. */
export const FOLLOWED_MAX = 48;
/**
 * The number of past lines that each log starts with, so that it overlaps with the page's search (`log_search.ts`). With
 * a filter, `LAST_LINES_FILTERED` are read.
 */
const LAST_LINES = 40;
const LAST_LINES_FILTERED = 2000;
/** A log that could not be followed is tried again after this time. */
const RETRY_MS = 3 * SECOND;

/** The lines that a page wants. */
export interface LogFilter {
  /** The service to show; undefined for all. The agents' logs are included only if they are named. */
  readonly service: string | undefined;
  /** Case-insensitive words that a line's text, instance or node must contain. "-word" excludes lines. */
  readonly match: string;
  maySee(service: string): boolean;
}

/** The part of the poller that a feed needs. */
export interface LogSource {
  nodes(): readonly Pick<NodeFacts, "member" | "report">[];
  logs(member: Member, query: LogQuery, signal: AbortSignal): AsyncIterable<RemoteLogLine>;
}

interface Followed {
  readonly ending: AbortController;
  /** When to retry following the log; undefined while it is followed. */
  retryAtMs: number | undefined;
  /** The timestamp of the last line received from this log. */
  lastTime: number | undefined;
  isRefused: boolean;
}

/** The logs of all nodes for one page. Services and nodes that come later are followed, too. */
export class LogFeed implements Disposable {
  readonly #followed = new Map<string, Followed>();
  readonly #words: readonly string[];
  #rows: LogRow[] = [];
  #skipped = 0;
  #batches = 0;

  constructor(private readonly source: LogSource, private readonly filter: LogFilter) {
    this.#words = wordsOf(filter.match);
  }

  /** The lines since the last batch. `nowMs` is monotonic. */
  take(nowMs: number): LogBatch {
    const unfollowed = this.#followAll(nowMs);
    this.#trim();
    // Do not report skipped lines in the first second, while each log sends its past lines.
    const batch = { rows: this.#rows, skipped: this.#batches++ * BATCH_MS < SECOND ? 0 : this.#skipped, unfollowed };
    this.#rows = [];
    this.#skipped = 0;
    return batch;
  }

  [Symbol.dispose](): void {
    for (const { ending } of this.#followed.values()) ending.abort();
  }

  /** Follows all logs that match the filter. Returns how many exceed the limits. */
  #followAll(nowMs: number): number {
    const { service: only, maySee } = this.filter;
    const wanted = this.source.nodes().flatMap(({ member, report }) => {
      if (report === undefined || member.state === "left") return [];
      const names = new Set([...report.services.map(({ name }) => name), ...(only === NUCLEUS ? [NUCLEUS] : [])]);
      return [...names].filter((name) => maySee(name) && (only ?? name) === name)
        .map((service) => ({ key: `${member.id} ${service}`, member, service }));
    });
    const chosen = new Map(wanted.slice(0, FOLLOWED_MAX).map((log) => [log.key, log]));
    for (const [key, { ending }] of this.#followed) {
      if (chosen.has(key)) continue;
      ending.abort();
      this.#followed.delete(key);
    }
    for (const { key, member, service } of chosen.values()) {
      const followed = this.#followed.get(key) ??
        { ending: new AbortController(), retryAtMs: nowMs, lastTime: undefined, isRefused: false };
      this.#followed.set(key, followed);
      if (member.state !== "failed" && nowMs >= (followed.retryAtMs ?? Infinity)) {
        void this.#follow(member, service, followed, nowMs);
      }
    }
    return wanted.length - [...this.#followed.values()].filter(({ isRefused }) => !isRefused).length;
  }

  async #follow(member: Member, service: string, followed: Followed, nowMs: number): Promise<void> {
    const { lastTime, ending } = followed;
    const last = this.#words.length > 0 ? LAST_LINES_FILTERED : LAST_LINES;
    const query = { service, last, follow: true, ...(lastTime !== undefined && { since: new Date(lastTime + 1) }) };
    followed.retryAtMs = undefined;
    followed.isRefused = false;
    try {
      for await (const line of this.source.logs(member, query, ending.signal)) {
        followed.lastTime = line.time.getTime();
        this.#add(member.name, line);
      }
    } catch (error) {
      // Other errors need no report: the dashboard already shows a node that does not answer, and a missing log only
      // means that there are no lines yet.
      followed.isRefused = toCellError(error).code === "RESOURCE_EXHAUSTED";
    }
    followed.retryAtMs = nowMs + RETRY_MS;
  }

  #add(node: string, line: RemoteLogLine): void {
    if (this.#words.length > 0) {
      const searched = `${node} ${line.instance} ${line.stream} ${Bun.stripANSI(line.text)}`.toLowerCase();
      const fits = (word: string) => word.startsWith("-") ? !searched.includes(word.slice(1)) : searched.includes(word);
      if (!this.#words.every(fits)) return;
    }
    if (this.#rows.push(logRowOf(node, line)) >= 2 * BATCH_ROWS_MAX) this.#trim();
  }

  #trim(): void {
    this.#skipped += Math.max(0, this.#rows.length - BATCH_ROWS_MAX);
    this.#rows = this.#rows.sort((a, b) => a.time - b.time).slice(-BATCH_ROWS_MAX);
  }
}
