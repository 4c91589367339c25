/** Searches the kept logs of all nodes for one page. */
import { answerWithin, CellError, SECOND, toCellError } from "../../base/mod.ts";
import { isServiceName, NUCLEUS } from "../../host/home/mod.ts";
import type { LogsApi, LogSearch, LogSearchEnd, Member, RequestLogLine } from "../../service/agent_api/mod.ts";
import type { LogFilter } from "./log_feed.ts";
import { logRowOf, wordsOf } from "./log_rows.ts";
import type { LogAnswer, LogRow } from "./overview_types.ts";

/** The number of lines in one answer. The other lines of the oldest one's millisecond come too. */
export const PAGE_ROWS = 200;
/** A node sends a page each second while it searches, so one that is silent for this long is gone. */
const SILENT_MS_MAX = 10 * SECOND;

/** The lines of a trace: those of its request, and what its services have printed meanwhile outside of any request. */
export interface TraceScope {
  readonly services: readonly string[];
  /** Epoch milliseconds. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly request: string | undefined;
}

/** The search that a page asks for. */
export interface PageSearch extends LogFilter {
  /** Omits later lines. In epoch milliseconds. */
  readonly untilMs: number | undefined;
  readonly trace: TraceScope | undefined;
}

/** The nodes of a search. `agentOf` gives undefined for one that cannot be asked. */
export interface SearchedNodes {
  nodes(): readonly { readonly member: Member }[];
  agentOf(member: Member): Promise<LogsApi | undefined>;
}

/** The result of one search on one node. */
interface Found {
  readonly rows: readonly LogRow[];
  /** The time from which it has all lines that match. */
  readonly completeFromMs: number;
  readonly cutAtMs: readonly number[];
}

/** Asks all nodes at once, until `signal` aborts. Never rejects: the answer names the nodes that have failed. */
export async function searchAllLogs(source: SearchedNodes, asked: PageSearch, signal: AbortSignal): Promise<LogAnswer> {
  const missing: string[] = [];
  const members = source.nodes().map(({ member }) => member).filter(({ state }) => state !== "left");
  const found = await Promise.all(
    members.map((member) =>
      searchNode(source, member, asked, signal).catch((error: unknown) => {
        missing.push(`The lines of ${member.name} are missing: ${toCellError(error).message}.`);
        return [];
      })
    ),
  );
  return { ...joined(found.flat()), missing: missing.sort() };
}

/** Keeps only the time for which every node has given all its lines, so that older ones can be put before them. */
function joined(found: readonly Found[]): Omit<LogAnswer, "missing"> {
  const all = found.flatMap(({ rows }) => rows).sort((a, b) => a.time - b.time);
  const fullFromMs = all.length > PAGE_ROWS ? all.at(-PAGE_ROWS)!.time : -Infinity;
  const fromMs = Math.max(fullFromMs, ...found.map(({ completeFromMs }) => completeFromMs));
  const cuts = found.flatMap(({ cutAtMs }) => cutAtMs);
  return {
    rows: all.filter(({ time }) => time >= fromMs),
    older: fromMs === -Infinity ? null : fromMs - 1,
    keptSince: cuts.length === 0 ? null : Math.max(...cuts),
  };
}

async function searchNode(
  source: SearchedNodes,
  member: Member,
  { service, match, maySee, untilMs = Infinity, trace }: PageSearch,
  signal: AbortSignal,
): Promise<Found[]> {
  const node = member.name.toLowerCase();
  // A node does not look for words in its own name.
  if (wordsOf(match).some((word) => word.startsWith("-") && node.includes(word.slice(1)))) return [];
  const words = wordsOf(match).filter((word) => word.startsWith("-") || !node.includes(word));
  if (member.state === "failed") throw new CellError("UNAVAILABLE", "it has failed");
  const agent = await source.agentOf(member);
  if (agent === undefined) throw new CellError("UNAVAILABLE", "this gateway cannot ask its agent");
  const visible = (await unlessSilent(agent.logNames())).filter((name) => isServiceName(name) && maySee(name));
  const logs = visible.filter((name) => service === undefined ? name !== NUCLEUS : name === service);

  const search = async (
    own: Partial<LogSearch>,
    lastMs: number,
    keeps = (_: RequestLogLine) => true,
  ): Promise<Found> => {
    const until = lastMs !== Infinity && { until: new Date(lastMs) };
    const { lines, hasMore, beginnings } = await read(
      agent,
      { logs, words, limit: PAGE_ROWS, ...until, ...own },
      signal,
    );
    return {
      rows: lines.filter(keeps).map((line) => logRowOf(member.name, line)),
      completeFromMs: hasMore ? lines[0]?.time.getTime() ?? -Infinity : -Infinity,
      cutAtMs: beginnings.filter(({ isCut }) => isCut).map(({ time }) => time.getTime()),
    };
  };
  if (trace === undefined) return [await search({}, untilMs)];
  const { services, fromMs, toMs, request } = trace;
  const since = new Date(fromMs);
  // A program in another language prints its errors without the request's id.
  const meanwhile = await search(
    { logs: logs.filter((name) => services.includes(name)), since },
    Math.min(untilMs, toMs),
    (line) => request === undefined || (!line.request && !line.text.includes(request)),
  );
  return request === undefined ? [meanwhile] : [meanwhile, await search({ request, since }, untilMs)];
}

async function read(
  agent: LogsApi,
  search: LogSearch,
  signal: AbortSignal,
): Promise<LogSearchEnd & { lines: RequestLogLine[] }> {
  signal.throwIfAborted();
  const pages = agent.searchLogs(search);
  // A node runs only a few searches at once, and each key that the user types begins one.
  const stop = (): void => void pages.return().catch(() => {});
  signal.addEventListener("abort", stop);
  try {
    const lines: RequestLogLine[] = [];
    for (;;) {
      const { value: page } = await unlessSilent(pages.next());
      if (page === undefined) throw new CellError("UNAVAILABLE", "its search was cut off");
      lines.push(...page.lines);
      if (page.end !== undefined) return { lines, ...page.end };
    }
  } finally {
    signal.removeEventListener("abort", stop);
    stop();
  }
}

async function unlessSilent<T extends object>(work: Promise<T>): Promise<T> {
  const answer = await answerWithin(work, SILENT_MS_MAX);
  if (answer === undefined) throw new CellError("DEADLINE_EXCEEDED", "it does not answer");
  return answer;
}
