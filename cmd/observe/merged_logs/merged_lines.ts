import { CellError, mapConcurrent, MS, Notifier, SECOND } from "../../../lib/base/mod.ts";
import { NODES_AT_ONCE_MAX } from "../../../lib/service/agent_client/mod.ts";
import { listing } from "../../../lib/host/logs/mod.ts";
import { KeptLogs } from "./kept_logs.ts";
import { LineOrder, type NodeLine } from "./line_order.ts";
import type { LogSelection } from "./log_selection.ts";
import { type LogNode, NodeLogs } from "./node_logs.ts";

/** How often to check for new or returning nodes and services while following logs. */
const POLL_MS = 1 * SECOND;
const PRINT_MS = 50 * MS;
/** The number of buffered lines at which the streams are paused. */
const HELD_LINES_MAX = 10_000;

/**
 * Yields the lines of several nodes in time order, in batches. With `follow` it continues until `signal` aborts, and
 * calls `laterNodes` to find nodes that join. Without it, it throws if no node answered. The streams stay open until
 * the process exits. `only` limits a query of all services to these.
 */
export async function* mergedLines(
  query: LogSelection,
  nodes: readonly LogNode[],
  laterNodes: () => Promise<readonly LogNode[]>,
  signal: AbortSignal | undefined,
  only?: readonly string[],
): AsyncGenerator<NodeLine[], void, void> {
  const sinceMs = query.since?.getTime() ?? Date.now();
  const logs = new Map<string, NodeLogs>();
  const add = (node: LogNode): void => {
    // Use an empty key for this node, because its id is unknown while its agent is down.
    const key = node.isSelf ? "" : node.id;
    if (!logs.has(key)) logs.set(key, new NodeLogs(node, query, sinceMs, only));
  };
  nodes.forEach(add);
  const order = new LineOrder();
  const kept = new KeptLogs(query.since);
  const histories = await mapConcurrent([...logs.values()], NODES_AT_ONCE_MAX, (log) => log.history(kept));
  for (const line of histories.flat()) order.add(line);
  const history = order.take();
  const isAsked = query.request === undefined || history.length === 0;
  // The notes are printed first, because the caller may throw if there is no line.
  if (isAsked) kept.say();
  yield listing({ lines: history, hasMore: history.length > query.last }, query.last);
  if (!query.follow) {
    const failures = [...logs.values()].flatMap(({ failure }) => failure ?? []);
    if (failures.length === logs.size) throw new CellError(failures[0]!.code, "reading logs: no node has answered");
    return;
  }

  const printed = new Notifier();
  const take = async (line: NodeLine): Promise<void> => {
    order.add(line, performance.now());
    if (order.size >= HELD_LINES_MAX) await printed.after(printed.count);
  };
  const keepPolling = async (): Promise<void> => {
    while (!signal?.aborted) {
      for (const log of logs.values()) void log.poll(take);
      await Bun.sleep(POLL_MS);
      (await laterNodes()).forEach(add);
    }
  };
  void keepPolling();
  while (!signal?.aborted) {
    await Bun.sleep(PRINT_MS);
    const due = order.take(signal?.aborted || order.size >= HELD_LINES_MAX ? Infinity : performance.now());
    if (due.length > 0) yield due;
    printed.notify();
  }
}
