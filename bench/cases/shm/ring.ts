import { join } from "node:path";
import { type Case, type CaseContext, compare, type Comparison, type Program, takeTurns } from "../../harness/mod.ts";
import { figure } from "./shm_and_socket_setup.ts";

const ROUNDS = { warmUps: 4, rounds: 15 };
/** Some tens of milliseconds a round: shorter than the turns that the scheduler gives to other work. */
const RECORDS = { "one-way": 500_000, "round-trip": 50_000 };
const NANOS_PER_SECOND = 1e9;
const RECORDS_PER_SECOND_MIN = 10_000_000;
const ONE_WAY_RATIO_MAX = 4;
const ROUND_TRIP_NANOS_MAX = 677;
const REFERENCE = "C over the same layout";

type Mode = keyof typeof RECORDS;
type Measure = (records: number) => Promise<number>;

const root = join(import.meta.dir, "..", "..");

/** The rings alone, two processes that poll without pause, beside the same in C. */
export const ring: Case = {
  name: "shm-ring",
  summary: "64-byte records between two processes through the rings, beside C over the same layout (needs cc)",
  needsBinary: false,
  async measure(context) {
    const compiler = Bun.which("cc");
    if (compiler === null) {
      context.progress("skipped: there is no C compiler (cc) on this machine");
      return [];
    }
    const floor = compileC(context, compiler);
    const oneWay = await measure(context, floor, "one-way");
    const roundTrip = await measure(context, floor, "round-trip");
    const perSecond = (nanos: number): number => NANOS_PER_SECOND / nanos;
    const about = { unit: "ns", reference: REFERENCE };
    return [
      compare(oneWay, { ...about, metric: "record one way", target: { ratioMax: ONE_WAY_RATIO_MAX } }),
      compare(figure(oneWay, perSecond), {
        ...about,
        metric: "records one way, batched",
        unit: "records/s",
        target: { valueMin: RECORDS_PER_SECOND_MIN },
      }),
      compare(roundTrip, {
        ...about,
        metric: "round trip, both sides spinning",
        target: { valueMax: ROUND_TRIP_NANOS_MAX },
      }),
    ];
  },
};

/** Nanoseconds for a record, by round. */
async function measure(context: CaseContext, floor: string, mode: Mode): Promise<Comparison> {
  const ours = await startOurs(context, mode);
  const reference = await startFloor(context, floor, mode);
  return takeTurns(ROUNDS, { ours: () => ours(RECORDS[mode]), reference: () => reference(RECORDS[mode]) });
}

async function startOurs({ resources }: CaseContext, mode: Mode): Promise<Measure> {
  const program = join(root, "load", "shm_ring_peer.ts");
  const near = resources.start([process.execPath, program, "near", mode]);
  const { handle } = (await near.answer()) as { handle: unknown };
  const far = resources.start([process.execPath, program, "far", mode, String(near.pid), JSON.stringify(handle)]);
  await far.answer();
  return async (records) => {
    const [nanos] = await Promise.all([ask(near, records), ask(far, records)]);
    return nanos;
  };
}

async function startFloor({ resources }: CaseContext, floor: string, mode: Mode): Promise<Measure> {
  const program = resources.start([floor, mode]);
  await program.answer();
  return (records) => ask(program, records);
}

async function ask(program: Program, records: number): Promise<number> {
  return ((await program.ask({ records })) as { nanos: number }).nanos;
}

function compileC({ resources }: CaseContext, compiler: string): string {
  const executable = join(resources.temporaryDirectory(), "ring");
  Bun.spawnSync([compiler, "-std=gnu23", "-O2", "-o", executable, join(root, "baselines", "ring.c")], {
    stderr: "inherit",
  });
  return executable;
}
