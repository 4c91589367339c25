/** Reads the lines of one node that `cell logs` has selected, from this node's files or from an agent. */
import { hasReason } from "../../../lib/base/mod.ts";
import {
  ALL_SERVICES,
  collectPages,
  followLogs,
  type FoundLines,
  groupsOf,
  hasConditions,
  isInstancesLog,
  LineFilter,
  LINES_MAX,
  listing,
  logGroups,
  type LogLine,
  type LogPage,
  readLogs,
  searchLogs,
} from "../../../lib/host/logs/mod.ts";
import type { LogQuery, LogSearch } from "../../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../../lib/service/agent_client/mod.ts";
import { given } from "../../options/given_options.ts";
import type { KeptLogs } from "./kept_logs.ts";
import { isSelected, type LogSelection } from "./log_selection.ts";

/** The logs of one node. */
export interface LogSource {
  readonly node: string;
  names(): Promise<string[]>;
  search(search: LogSearch): AsyncIterable<LogPage>;
  lines(query: LogQuery): AsyncIterable<LogLine>;
  /** The lines of a request, from an agent that cannot search. */
  requestLines?(service: string, request: string): AsyncIterable<LogLine>;
}

/** Returns the source for this node's files. `signal` ends the following of a log. */
export function filesSource(node: string, signal?: AbortSignal): LogSource {
  return {
    node,
    names: () => Promise.resolve(logGroups()),
    search: searchLogs,
    async *lines({ service, last, since, instance, follow }) {
      const wanted = { last, ...given({ sinceMs: since?.getTime(), instance, signal }) };
      yield* follow ? followLogs(service, wanted) : await readLogs(service, wanted);
    },
  };
}

/** Returns the source for an agent's node. `signal` ends its streams. */
export function agentSource(node: string, agent: AgentClient, signal?: AbortSignal): LogSource {
  const ending = <Item>(stream: AsyncGenerator<Item, void, void>): AsyncIterable<Item> => {
    signal?.addEventListener("abort", () => void stream.return());
    return stream;
  };
  return {
    node,
    names: () => agent.logNames(),
    search: (search) => ending(agent.searchLogs(search)),
    lines: (query) => ending(agent.logsWithRequests(query)),
    requestLines: (service, request) => ending(agent.requestLines(service, request)),
  };
}

/** The facts that a reader gets besides the lines. */
export interface Listeners {
  readonly kept?: KeptLogs;
  /** Called whenever the node shows that it still searches. */
  onProgress?(): void;
}

/** Yields the selected lines, oldest first. */
export async function* selectedLines(
  source: LogSource,
  selection: LogSelection,
  listeners: Listeners = {},
): AsyncGenerator<LogLine, void, void> {
  const { service, last, follow, since, instance, until } = selection;
  const query = { service, last, follow, ...given({ since, instance }) };
  const isFiltered = hasConditions(selection);
  if (!isFiltered && (follow || (since ?? until) === undefined)) {
    if (since !== undefined && listeners.kept !== undefined) {
      await search(source, { ...selection, last: 0 }, listeners);
      listeners.kept.say();
    }
    return yield* source.lines(query);
  }
  if (!follow) return yield* await search(source, selection, listeners);

  // The node searches up to its newest line, and this process filters the lines after it.
  const [newest] = await Array.fromAsync(source.lines({ ...query, last: 1, follow: false }));
  if (newest !== undefined) yield* await search(source, { ...selection, until: newest.time }, listeners);
  listeners.kept?.say();
  const after = given({ since: newest && new Date(newest.time.getTime() + 1) });
  const filter = new LineFilter(selection);
  for await (const line of source.lines({ ...query, last: LINES_MAX, ...after })) if (filter.passes(line)) yield line;
}

async function search(source: LogSource, selection: LogSelection, { kept, onProgress }: Listeners): Promise<LogLine[]> {
  const { service, last, since, until, instance, grep, request, slowerMs } = selection;
  let found: FoundLines;
  try {
    const logs = (await source.names()).filter((name) => isSearched(name, selection));
    const wanted = { logs, limit: last, ...given({ since, until, instance, grep, request, slowerMs }) };
    found = await collectPages(noting(source.search(wanted), onProgress));
  } catch (error) {
    if (!hasReason(error, "no-method")) throw error;
    kept?.addOlderNode(source.node);
    const stream = request === undefined
      ? source.lines({ service, last: last && LINES_MAX, follow: false, ...given({ since, instance }) })
      : source.requestLines!(service, request);
    const lines = (await Array.fromAsync(noting(stream, onProgress))).filter(isSelected(selection));
    return listing({ lines, hasMore: false }, last);
  }
  kept?.add(found);
  // The other method explains what is wrong with a name that has no log.
  if (found.beginnings.length === 0 && request === undefined) {
    await Array.fromAsync(source.lines({ service, last: 0, follow: false, ...given({ instance }) }));
  }
  return listing(found, last);
}

function isSearched(name: string, { service, request }: LogSelection): boolean {
  if (request !== undefined) return service === ALL_SERVICES || groupsOf(service).includes(name);
  return service === ALL_SERVICES ? isInstancesLog(name) : name === service;
}

async function* noting<Item>(items: AsyncIterable<Item>, onItem?: () => void): AsyncGenerator<Item, void, void> {
  for await (const item of items) {
    onItem?.();
    yield item;
  }
}
