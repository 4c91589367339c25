import { join } from "node:path";
import { MIB } from "../../../lib/base/mod.ts";
import { type Case, type CaseContext, compare, type Measurement, type Program, takeTurns } from "../../harness/mod.ts";
import type { SideName } from "../../load/log/log_backends.ts";
import type { WritersAnswer, WritersRequest } from "../../load/log/concurrent_writers.ts";
import { readOwnCosts } from "../read_process_costs.ts";

const ROUNDS = { warmUps: 1, rounds: 7 };
const ROUND_MS = 300;
const WRITERS = [1, 64, 512];
const BENCH = join(import.meta.dir, "..", "..");
const REFERENCES = { sqlite: "bun:sqlite in a Worker", floor: "written and synced on the event loop" } as const;

type Answers = Record<SideName, WritersAnswer[]>;

/** The cost of a member's log, beside a database and beside the least. */
export const log: Case = {
  name: "consensus-log",
  summary: "durable writes to the log of a member, beside bun:sqlite in a Worker and a plain fsync",
  needsBinary: false,
  async measure(context) {
    const programs = {
      ours: await start(context, "ours"),
      sqlite: await start(context, "sqlite"),
      floor: await start(context, "floor"),
    };
    const measurements = await privateMemory(programs);
    for (const writers of WRITERS) {
      context.progress(`${writers} waiting`);
      const answers = await measureAll(programs, { writers, durationMs: ROUND_MS });
      measurements.push(...figures(answers, "writesPerSecond", `writes of 100 bytes, ${writers} waiting`, "writes/s"));
      measurements.push(...figures(answers, "p99Ms", `p99 of them, ${writers} waiting`, "ms"));
    }
    const hog = context.resources.start([process.execPath, join(BENCH, "baselines", "disk_hog.ts"), folderOf(context)]);
    await hog.answer();
    context.progress("beside a process that syncs");
    const answers = await measureAll(programs, { writers: 64, durationMs: ROUND_MS });
    await hog.stop();
    return [
      ...measurements,
      ...figures(answers, "stallMs", "longest stall of the event loop, another process syncs", "ms"),
    ];
  },
};

function folderOf({ resources }: CaseContext): string {
  return resources.temporaryDirectory();
}

async function start(context: CaseContext, side: SideName): Promise<Program> {
  const folder = join(folderOf(context), "log");
  const program = context.resources.start([
    process.execPath,
    join(BENCH, "load", "log", "concurrent_writers.ts"),
    side,
    folder,
  ]);
  await program.answer();
  return program;
}

function measureAll(programs: Record<SideName, Program>, request: WritersRequest): Promise<Answers> {
  const ask = (program: Program) => async () => (await program.ask(request)) as WritersAnswer;
  return takeTurns(ROUNDS, { ours: ask(programs.ours), sqlite: ask(programs.sqlite), floor: ask(programs.floor) });
}

function figures(answers: Answers, figure: keyof WritersAnswer, metric: string, unit: string): Measurement[] {
  const samples = (side: SideName) => answers[side].map((answer) => answer[figure]);
  return (["sqlite", "floor"] as const).map((side) =>
    compare({ ours: samples("ours"), reference: samples(side) }, { metric, unit, reference: REFERENCES[side] })
  );
}

/** After a few writes: later it is the garbage of many. Linux only. */
async function privateMemory(programs: Record<SideName, Program>): Promise<Measurement[]> {
  if (process.platform !== "linux") return [];
  for (const program of Object.values(programs)) await program.ask({ writers: 1, durationMs: 50 });
  const mebibytes = ({ pid }: Program) => [readOwnCosts(pid).privateBytes / MIB];
  return (["sqlite", "floor"] as const).map((side) =>
    compare({ ours: mebibytes(programs.ours), reference: mebibytes(programs[side]) }, {
      metric: "private memory, runtime included",
      unit: "MiB",
      reference: REFERENCES[side],
    })
  );
}
