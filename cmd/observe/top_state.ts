import type { ServiceProcess, Snapshot } from "../../lib/service/inspect/mod.ts";

/** The sort order of the instances. */
export type Sort = "name" | "cpu" | "memory" | "calls";

/** The state of `cell top`, which key presses and new snapshots update. */
export interface TopState {
  readonly snapshot: Snapshot;
  /** The total calls per second of the shown instances in each snapshot, newest last. */
  readonly history: readonly number[];
  readonly sort: Sort;
  /** How many rows are scrolled past. */
  readonly offset: number;
}

/** The keyboard keys that select a sort order. */
export const SORTS: readonly { key: string; title: string; sort: Sort }[] = [
  { key: "n", title: "name", sort: "name" },
  { key: "c", title: "CPU", sort: "cpu" },
  { key: "m", title: "memory", sort: "memory" },
  { key: "s", title: "calls/s", sort: "calls" },
];

/** The maximum length of `history`: five minutes of samples, more than any screen has columns. */
const HISTORY_MAX = 300;
const PAGE_ROWS = 10;

/** The number of rows to scroll, by the key's character or escape sequence. */
const SCROLLS: { [key: string]: number } = {
  "\x1b[A": -1,
  "\x1bOA": -1,
  k: -1,
  "\x1b[B": 1,
  "\x1bOB": 1,
  j: 1,
  "\x1b[5~": -PAGE_ROWS,
  "\x1b[6~": PAGE_ROWS,
};
const CTRL_C = "\x03";

/** Returns the initial state. */
export function startState(snapshot: Snapshot): TopState {
  return withSnapshot({ snapshot, history: [], sort: "name", offset: 0 }, snapshot);
}

/** Returns the state updated with a new snapshot. */
export function withSnapshot(state: TopState, snapshot: Snapshot): TopState {
  const rate = snapshot.processes.reduce((total, { callsPerSecond }) => total + (callsPerSecond ?? 0), 0);
  return { ...state, snapshot, history: [...state.history, rate].slice(-HISTORY_MAX) };
}

/** Returns the state after a key press. Unknown keys are ignored. */
export function withKey(state: TopState, key: string): TopState | "quit" {
  if (key === "q" || key === "Q" || key === CTRL_C) return "quit";
  const sort = SORTS.find((candidate) => candidate.key === key.toLowerCase())?.sort;
  if (sort !== undefined) return { ...state, sort, offset: 0 };
  const rows = Object.hasOwn(SCROLLS, key) ? SCROLLS[key]! : 0;
  const last = Math.max(0, state.snapshot.processes.length - 1);
  return rows === 0 ? state : { ...state, offset: Math.max(0, Math.min(last, state.offset + rows)) };
}

/**
 * Sorts processes by CPU, memory or calls, highest first and unknown values last. Ties, and the sort order "name", keep
 * the given order, which is by name.
 */
export function sorted(processes: readonly ServiceProcess[], sort: Sort): readonly ServiceProcess[] {
  if (sort === "name") return processes;
  const field = ({ cpu: "cpuShare", memory: "memoryBytes", calls: "callsPerSecond" } as const)[sort];
  return [...processes].sort((a, b) => (b[field] ?? -1) - (a[field] ?? -1));
}
