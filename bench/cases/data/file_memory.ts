import { readFileSync } from "node:fs";
import { holdsWithin, KIB, MIB, MINUTE, SECOND } from "../../../lib/base/mod.ts";
import type { OwnedDataStatus } from "../../../lib/service/agent_api/mod.ts";
import type { Case, ClusterHome, Measurement } from "../../harness/mod.ts";
import { cpuClockOf } from "../read_process_costs.ts";
import { DataCluster } from "./data_cluster.ts";

const FILES_PER_CALL = 5000;
const BACKUP_MS_MAX = 10 * MINUTE;
/** An idle agent gives its garbage back within this time. */
const REST_MS = MINUTE;
const STATUS_RUNS = 10;

const SOURCE = `import { mkdirSync, writeFileSync } from "node:fs";
export function upload({ part }: { part: number }): void {
  mkdirSync(String(part));
  for (let file = 0; file < ${FILES_PER_CALL}; file++) writeFileSync(part + "/" + file, (part + " " + file).padEnd(100));
}
`;

/** The memory of an agent, and its CPU time for `cell status`, before and after its service has got many files. */
export const FILE_MEMORY_CASES: readonly Case[] = [fileMemory(200_000, 150), fileMemory(1_000_000, 200)];

function fileMemory(files: number, mebibytesMax: number): Case {
  return {
    name: `data-memory-${files}`,
    summary: `the memory of an agent whose service has ${files} files of 100 bytes, with a backup`,
    needsBinary: true,
    async measure(context) {
      const cluster = await DataCluster.start(context, 1);
      const home = await cluster.deploy("uploads", SOURCE);
      await home.cell("backup", "--to", context.resources.temporaryDirectory());
      const empty = await costsOf(home);
      context.progress("writing the files");
      for (let part = 0; part < files / FILES_PER_CALL; part++) {
        await home.cell("call", "uploads", "upload", `part:=${part}`, "--timeout", "90s");
      }
      const full = await costsOf(home);
      const row = (metric: string, unit: string, key: keyof Costs): Measurement => ({
        metric,
        unit,
        value: full[key],
        reference: "without the files",
        referenceValue: empty[key],
      });
      return [
        { ...row("the agent's resident memory at rest", "MiB", "resident"), target: { valueMax: mebibytesMax } },
        row("its peak", "MiB", "peak"),
        { ...row("its CPU time for `cell status`", "ms", "statusMs"), target: { ratioMax: 2 } },
      ];
    },
  };
}

interface Costs {
  /** In MiB. */
  readonly resident: number;
  readonly peak: number;
  readonly statusMs: number;
}

/** Waits until the backup has all files, and the agent has rested. */
async function costsOf(home: ClusterHome): Promise<Costs> {
  const writtenAtMs = Date.now();
  const isComplete = async (): Promise<boolean> => {
    const { backup } = JSON.parse(await home.cell("data", "uploads", "--json")) as OwnedDataStatus;
    return new Date(backup?.completeAt ?? 0).getTime() >= writtenAtMs;
  };
  if (!await holdsWithin(BACKUP_MS_MAX, isComplete, { intervalMs: 10 * SECOND })) {
    throw new Error("the backup has not caught up");
  }
  await Bun.sleep(REST_MS);
  const pid = await home.agentPid();
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  const mebibytes = (field: string): number => Number(new RegExp(`${field}:\\s*(\\d+)`).exec(status)![1]) * KIB / MIB;
  const cpuMs = cpuClockOf(pid);
  const beforeMs = cpuMs();
  for (let run = 0; run < STATUS_RUNS; run++) await home.cell("status");
  return { resident: mebibytes("VmRSS"), peak: mebibytes("VmHWM"), statusMs: (cpuMs() - beforeMs) / STATUS_RUNS };
}
