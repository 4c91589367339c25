/**
 * The times of the data that a restore has downloaded while other members may have copies. Such files have no position
 * in the replication, so `cell data takeover` needs their time to see that they are more recent than those copies.
 */
import { join } from "node:path";
import { home, readJson, writeJson } from "../../host/home/mod.ts";
import type { PlannedService } from "./restore_plan.ts";

const FORMAT = 1;
/** It lies in `keys/`, so that it arrives with the files, and the next restore removes it. */
const FILE = "keys/restored-data.json";

interface RestoredData {
  readonly format: unknown;
  readonly services: readonly Pick<PlannedService, "name" | "dataAtMs">[];
}

/** Records the times in `stage`, which is laid out like a home. Data that lacks files is left out. */
export function writeRestoredTimes(downloaded: readonly PlannedService[], stage: string): void {
  const whole = downloaded.filter(({ warning }) => warning === null);
  writeJson(join(stage, FILE), { format: FORMAT, services: whole.map(({ name, dataAtMs }) => ({ name, dataAtMs })) });
}

/** Returns the time of the backup's state that the last restore has put into a service's folder. */
export function restoredDataAt(service: string): Date | undefined {
  const timeIn = ({ format, services }: RestoredData) =>
    format === FORMAT ? services.find(({ name }) => name === service)?.dataAtMs : undefined;
  const atMs = readJson(join(home(), FILE), timeIn);
  return typeof atMs === "number" ? new Date(atMs) : undefined;
}
