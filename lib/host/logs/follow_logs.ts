import { MS, pollWithin } from "../../base/mod.ts";
import type { LogLine } from "./log_line.ts";
import { loggedInstances } from "./log_paths.ts";
import { LogTail } from "./log_tail.ts";
import { snapshotOf } from "./log_snapshot.ts";
import { mergeLast, type ReadLogsOptions } from "./read_logs.ts";

/** The interval at which the files are polled. */
const POLL_MS = 100 * MS;

/** The options of `followLogs`. */
export interface FollowLogsOptions extends ReadLogsOptions {
  /** Ends the iteration. */
  readonly signal?: AbortSignal;
  /** The number of existing lines to yield first. @default 0 */
  readonly last?: number;
}

/**
 * Yields the last lines of a service's logs and then all new lines, like `tail -f`, including those of instances that
 * start later. The lines of each poll are merged by time. Polling detects rotation, truncation and removal, and needs
 * none of the user's limited file watches.
 */
export async function* followLogs(
  service: string,
  { signal, last = 0, ...options }: FollowLogsOptions = {},
): AsyncGenerator<LogLine, void, void> {
  const logs = loggedInstances(service, options.instance).map(snapshotOf);
  using stack = new DisposableStack();
  const tails = new Map(logs.map(({ instance, parts }) => [instance, stack.use(new LogTail(instance, parts[0]))]));
  yield* await mergeLast(logs, { ...options, last });
  const readAll = (): LogLine[][] => {
    for (const instance of loggedInstances(service, options.instance)) {
      if (!tails.has(instance)) tails.set(instance, stack.use(new LogTail(instance)));
    }
    return [...tails.values()].map((tail) => tail.read());
  };
  const hasLines = (lists: LogLine[][]): boolean => lists.some(({ length }) => length > 0);
  while (signal?.aborted !== true) {
    yield* merge(await pollWithin(Infinity, readAll, hasLines, { intervalMs: POLL_MS, signal }));
  }
}

/** Merges lists of lines by time. Each list keeps its own order, whatever its times are. */
function* merge(lists: readonly LogLine[][]): Generator<LogLine, void, void> {
  const positions = lists.map(() => 0);
  for (;;) {
    let first: number | undefined;
    for (const [index, list] of lists.entries()) {
      const line = list[positions[index]!];
      if (line === undefined) continue;
      if (first === undefined || line.time < lists[first]![positions[first]!]!.time) first = index;
    }
    if (first === undefined) return;
    yield lists[first]![positions[first]!++]!;
  }
}
