import { MIB, periodicYield, SECOND } from "../../base/mod.ts";
import type { Piece } from "./archive_files.ts";
import { type LineConditions, LineFilter } from "./line_filter.ts";
import { blocksBackwards, linesIn } from "./log_blocks.ts";
import type { LogLine } from "./log_line.ts";
import { groupOfLog, logsOfGroups } from "./log_paths.ts";
import { beginningOf, chunksOf, type LogSnapshot, snapshotOf } from "./log_snapshot.ts";

/** The maximum number of lines in an answer; `TEXT_LENGTH_MAX` limits their text. */
export const LINES_MAX = 100_000;
const TEXT_LENGTH_MAX = 64 * MIB;
/**
 * The backward search stops after this many consecutive lines that are too old. One is not enough, because the clock
 * may have jumped.
 */
const OLDER_IN_A_ROW_MAX = 10_000;
/** A search sends an empty page this often, so that its caller can tell it from a node that hangs. */
const PROGRESS_MS = 1 * SECOND;
const PAGE_LINES_MAX = 500;
const PAGE_LENGTH_MAX = MIB / 8;

/** Selects lines from logs. */
export interface LineSearch extends LineConditions {
  /** How many of the newest lines to return. The other lines of the oldest one's millisecond come too. */
  readonly limit: number;
  readonly since?: Date;
  readonly until?: Date;
}

/** Selects logs of this node, and lines from them. */
export interface LogSearch extends LineSearch {
  /** Names from `logGroups`. */
  readonly logs: readonly string[];
  /** The number of one instance. @default all instances */
  readonly instance?: number;
}

/** Where the kept log of a service, or an access log, begins. */
export interface LogBeginning {
  log: string;
  time: Date;
  /** Whether older lines were removed. No line after `time` was, of any instance. */
  isCut: boolean;
}

/** The outcome of a search that has ended. */
export interface SearchEnd {
  /** Whether it has stopped at a limit, so that older lines may match. */
  hasMore: boolean;
  beginnings: LogBeginning[];
}

/** A part of a search's answer. The last page has `end`. */
export interface LogPage {
  lines: LogLine[];
  end?: SearchEnd;
}

/** The whole answer of a search, with the oldest line first. */
export type FoundLines = SearchEnd & { lines: LogLine[] };

/**
 * Yields the newest lines that match, merged by time, oldest first. Each instance's lines keep their order. It lets the
 * process do other work every few milliseconds.
 */
export function searchLogs(search: LogSearch): AsyncGenerator<LogPage, void, void> {
  return searchSnapshots(logsOfGroups(search.logs, search.instance).values().map(snapshotOf), search);
}

/** Like `searchLogs`, in the given files. */
export async function* searchSnapshots(
  logs: Iterable<LogSnapshot>,
  search: LineSearch,
): AsyncGenerator<LogPage, void, void> {
  const pause = periodicYield();
  const filter = new LineFilter(search);
  const beginnings = new Map<string, LogBeginning>();
  let found = new NewestLines(search.limit);
  let progressMs = performance.now();
  // One log is read at a time, so that the memory does not grow with the number of logs.
  for (const log of logs) {
    addBeginning(beginnings, log);
    const own = new NewestLines(search.limit);
    const floorMs = (): number => Math.max(found.floorMs, own.floorMs);
    for (const line of search.limit === 0 ? [] : newestFirst(log, search, filter, floorMs)) {
      if (line !== undefined) {
        if (line.time.getTime() < found.floorMs || !own.add(line)) break;
        continue;
      }
      await pause();
      if (performance.now() - progressMs < PROGRESS_MS) continue;
      yield { lines: [] };
      progressMs = performance.now();
    }
    found = found.mergedWith(own);
    await pause();
  }
  let page: LogLine[] = [];
  let length = 0;
  for (const line of found.lines.toReversed()) {
    length += line.text.length;
    if (page.push(line) < PAGE_LINES_MAX && length < PAGE_LENGTH_MAX) continue;
    yield { lines: page };
    await pause();
    page = [];
    length = 0;
  }
  yield { lines: page, end: { hasMore: found.isFull, beginnings: [...beginnings.values()] } };
}

/** Joins the pages of a search. `signal` ends the search, and makes this function throw its reason. */
export async function collectPages(pages: AsyncIterable<LogPage>, signal?: AbortSignal): Promise<FoundLines> {
  const found: FoundLines = { lines: [], hasMore: false, beginnings: [] };
  for await (const { lines, end } of pages) {
    signal?.throwIfAborted();
    found.lines.push(...lines);
    Object.assign(found, end);
  }
  return found;
}

/**
 * Yields a log's matching lines in reverse file order, and undefined after each block. It skips the pieces of the archive
 * that end before `floorMs()`.
 */
export function* newestFirst(
  log: LogSnapshot,
  { since, until }: Pick<LineSearch, "since" | "until">,
  filter: LineFilter,
  floorMs: () => number,
): Generator<LogLine | undefined, void, void> {
  const [sinceMs, untilMs] = [since?.getTime() ?? -Infinity, until?.getTime() ?? Infinity];
  const isWanted = ({ firstMs, lastMs }: Piece): boolean =>
    firstMs <= untilMs && lastMs >= Math.max(sinceMs, floorMs());
  let older = 0;
  for (const chunk of chunksOf(log, isWanted)) {
    yield;
    for (const block of blocksBackwards(chunk.bytes)) {
      for (const line of linesIn(chunk, block, filter).reverse()) {
        const timeMs = line.time.getTime();
        older = timeMs < sinceMs ? older + 1 : 0;
        if (older >= OLDER_IN_A_ROW_MAX) return;
        if (older === 0 && timeMs <= untilMs) yield line;
      }
      yield;
    }
  }
}

/** The lines of an answer, newest first, within its limits. */
class NewestLines {
  readonly lines: LogLine[] = [];
  #length = 0;

  constructor(private readonly limit: number) {}

  get isFull(): boolean {
    return this.lines.length > 0 && (this.lines.length >= this.limit || this.#length >= TEXT_LENGTH_MAX);
  }

  /** No line that is older than this can be added. */
  get floorMs(): number {
    return this.isFull ? this.lines.at(-1)!.time.getTime() : -Infinity;
  }

  /** Adds the next older line. Returns false if there is no room for it. */
  add(line: LogLine): boolean {
    if (this.lines.length >= LINES_MAX || this.#length >= TEXT_LENGTH_MAX) return false;
    if (this.isFull && line.time.getTime() !== this.floorMs) return false;
    this.lines.push(line);
    this.#length += line.text.length;
    return true;
  }

  /** Merges by time. A tie goes to `later`, so that the reversed result is in the order of the instances. */
  mergedWith(later: NewestLines): NewestLines {
    if (later.lines.length === 0) return this;
    const merged = new NewestLines(this.limit);
    for (let [mine, theirs] = [0, 0];;) {
      const [one, other] = [this.lines[mine], later.lines[theirs]];
      const isTheirs = one === undefined || (other !== undefined && other.time.getTime() >= one.time.getTime());
      const line = isTheirs ? later.lines[theirs++] : this.lines[mine++];
      if (line === undefined || !merged.add(line)) return merged;
    }
  }
}

function addBeginning(beginnings: Map<string, LogBeginning>, snapshot: LogSnapshot): void {
  const timeMs = Math.min(beginningOf(snapshot) ?? Infinity, snapshot.removedUntilMs ?? Infinity);
  if (timeMs === Infinity) return;
  const log = groupOfLog(snapshot.instance);
  const own = { log, time: new Date(timeMs), isCut: snapshot.removedUntilMs !== undefined };
  beginnings.set(log, commonBeginning(beginnings.get(log) ?? own, own));
}

/** Returns where two logs begin together: after the last removed line of either, or else with the first line. */
export function commonBeginning(one: LogBeginning, other: LogBeginning): LogBeginning {
  if (one.isCut !== other.isCut) return one.isCut ? one : other;
  return one.time > other.time === one.isCut ? one : other;
}
