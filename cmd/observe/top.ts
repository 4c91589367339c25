import { SECOND, UsageError } from "../../lib/base/mod.ts";
import { NUCLEUS } from "../../lib/host/home/mod.ts";
import {
  readProcesses,
  RecentActivity,
  type Snapshot,
  takeSnapshot,
  withMeasuredRates,
  withRecentFigures,
} from "../../lib/service/inspect/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { isListed, parseObservedName } from "../options/service_name.ts";
import { printLines } from "../terminal/stdout.ts";
import { hasCursor, isTerminal, STDOUT, stdoutWidth } from "../terminal/tty.ts";
import { keysIn, showOnScreen } from "../terminal/terminal_events.ts";
import { topFrame } from "./top_frame.ts";
import { startState, type TopState, withKey, withSnapshot } from "./top_state.ts";
import { reportGaps } from "../command/incomplete_answer.ts";
import { snapshotGaps } from "./unanswered_nodes.ts";

const REFRESH_MS = 1 * SECOND;

/** `cell top` */
export function command(): AnyCommand {
  return createCommand("top", {
    description: "Watch the instances on this machine: state, calls, latency, memory, CPU, every second.",
    examples: [
      ["cell top", "all instances"],
      ["cell top hello", "those of one service"],
      ["cell top --once", "one frame, also into a file or a pipe"],
    ],
    notes: "Keys: q or Ctrl-C quits; c sorts by CPU, m by memory, s by calls per second, n\n" +
      "by name; arrows scroll. The terminal must be able to move its cursor, which one\n" +
      "with TERM=dumb is not. Rates and latencies are those of the last five seconds,\n" +
      "as on the dashboard of `cell gateway`; --once shows the figures of `cell ps`.",
  })
    .argument("[service]", "only this service", parseObservedName)
    .option("--once", "print one frame and end")
    .action(async (service, { once }) => {
      if (once) {
        const snapshot = await snapshotOf(service);
        reportGaps(snapshotGaps(snapshot));
        const state = startState({ ...snapshot, processes: await withMeasuredRates(snapshot.processes) });
        return await printLines(topFrame(state, stdoutWidth(), undefined, stdoutStyle()));
      }
      if (!isTerminal(STDOUT) || !process.stdout.isTTY) {
        throw new UsageError("stdout is not a terminal: `--once` prints one frame, `cell ps --json` is for programs");
      }
      if (!hasCursor()) throw new UsageError("TERM says that this terminal has no cursor: `--once` prints one frame");
      await watch(service);
    });
}

async function snapshotOf(service: string | undefined): Promise<Snapshot> {
  const snapshot = await takeSnapshot();
  const isShown = (
    name: string,
  ): boolean => (service === undefined ? name !== NUCLEUS && isListed(name) : name === service);
  return { ...snapshot, processes: snapshot.processes.filter((process) => isShown(process.service)) };
}

async function watch(service: string | undefined): Promise<void> {
  let state: TopState | undefined;
  await showOnScreen(snapshots(service), {
    onValue: (snapshot) => state = state === undefined ? startState(snapshot) : withSnapshot(state, snapshot),
    onKeys(text) {
      const next = pressed(state, text);
      if (next === "quit") return next;
      state = next;
      return undefined;
    },
    lines: ({ width, height }) => state === undefined ? [] : topFrame(state, width, height, stdoutStyle()),
  });
}

/** Yields the instances with their recent figures, for ever. */
async function* snapshots(service: string | undefined): AsyncGenerator<Snapshot, void, void> {
  const work = new RecentActivity();
  for (;; await Bun.sleep(REFRESH_MS)) {
    const [snapshot] = await Promise.all([
      snapshotOf(service),
      readProcesses().then((readings) => work.add(readings, performance.now())),
    ]);
    yield { ...snapshot, processes: withRecentFigures(snapshot.processes, work.last()) };
  }
}

/** Applies key presses to the state. Before the first snapshot, only the quit keys have an effect. */
function pressed(state: TopState | undefined, text: string): TopState | undefined | "quit" {
  let next = state;
  for (const key of keysIn(text)) {
    const after = withKey(next ?? startState({ agent: "absent", node: null, processes: [] }), key);
    if (after === "quit") return "quit";
    if (next !== undefined) next = after;
  }
  return next;
}
