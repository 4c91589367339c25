/** The facts that an agent's history needs from the previous agent. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { logsDirectory, readJson, writeJson } from "../../host/home/mod.ts";
import type { AgentRun } from "./agent_runs.ts";
import type { OpenFinding } from "./findings.ts";
import type { Place } from "./kept.ts";

const FORMAT = 1;
const NAME = "history-state.json";

/** The contents of the file. */
export interface HistoryState {
  readonly run: AgentRun;
  readonly open: readonly OpenFinding[];
  /** Where each service was last up. After a power cut of all nodes, no running agent has seen that. */
  readonly places: readonly (Place & { readonly service: string })[];
}

/** Returns undefined if the file is missing, damaged or of another format. */
export function readState(): HistoryState | undefined {
  return readJson(
    join(logsDirectory(), NAME),
    ({ format, run, open, places = [] }: HistoryState & { format: number }) => {
      const isWhole = typeof run.version === "string" && open.every(({ openedAtMs }) => Number.isFinite(openedAtMs)) &&
        places.every(({ nodeId }) => typeof nodeId === "string");
      return format === FORMAT && isWhole ? { run, open, places } : undefined;
    },
  );
}

/** Throws like `writeJson`. */
export function writeState(state: HistoryState): void {
  writeJson(join(logsDirectory(), NAME), { format: FORMAT, ...state });
}

/** When a log was last written before `beforeMs`. After a power cut of all nodes, nothing else hints at its time. */
export function lastLogAtMs(beforeMs: number): number | undefined {
  const folder = logsDirectory();
  const times = readdirSync(folder).flatMap((name) =>
    statSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs ?? []
  );
  return times.filter((atMs) => atMs < beforeMs).sort((one, other) => other - one)[0];
}
