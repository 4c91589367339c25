import { availableParallelism } from "node:os";
import { join } from "node:path";
import { seededRandom } from "../../../lib/base/mod.ts";
import {
  type Case,
  type CaseContext,
  compare,
  type Measurement,
  median,
  percentile,
  takeTurns,
} from "../../harness/mod.ts";
import { assertTransports, figure, type Sides, startGreeting } from "./shm_and_socket_setup.ts";

/** Many, because the p99 of a round is either some 50 us or a whole time slice, over either transport. */
const ROUNDS = { warmUps: 1, rounds: 31 };
/** Some tenths of a second. Whether one call in a hundred is interrupted by the scheduler is settled over many of its turns. */
const CALLS = 10_000;
/** Long enough for a waiting process to have gone to sleep in between. */
const PAUSE_MS = 2;
/** Short rounds, so that both sides meet the same machine. The warm-up compiles the paths of a process that sleeps. */
const PAUSED_ROUNDS = { warmUps: 10, rounds: 100 };
const PAUSED_CALLS = 50;
const POOLS = 101;
/** A call that takes longer has waited for another process's time slice. */
const LATE_MICROS = 500;
const ABOUT = { unit: "us", reference: "the same over a Unix socket" };

/** Microseconds of each call, by round or by pool. */
type Calls = Record<"ours" | "reference", number[][]>;

const HOG = join(import.meta.dir, "../../baselines/cpu_hog.ts");

/** Other processes want every core all the time: who waits by polling takes time away from whom it waits for. */
export const busy: Case = {
  name: "shm-busy",
  summary: "p99 of a call over shared memory while other work keeps every core busy, beside a Unix socket",
  needsBinary: true,
  async measure(context) {
    const sides = await startGreeting(context);
    await startHogs(context);
    const measurements = [await backToBack(sides), ...await afterPauses(sides)];
    assertTransports(sides);
    return measurements;
  },
};

async function backToBack({ shm, uds }: Sides): Promise<Measurement> {
  const samples = await takeTurns(ROUNDS, { ours: () => shm.latency(CALLS), reference: () => uds.latency(CALLS) });
  return compare(figure(samples, ({ p99Micros }) => p99Micros), {
    ...ABOUT,
    metric: "p99 of a call, one after the other, every core busy",
    target: { ratioMax: 1 },
  });
}

async function afterPauses({ shm, uds }: Sides): Promise<Measurement[]> {
  const rounds = await takeTurns(PAUSED_ROUNDS, {
    ours: () => shm.timeEach(PAUSED_CALLS, PAUSE_MS),
    reference: () => uds.timeEach(PAUSED_CALLS, PAUSE_MS),
  });
  const pools = resample(rounds);
  const how = `one every ${PAUSE_MS} ms, every core busy`;
  const percentLate = (micros: number[]) => 100 * micros.filter((each) => each > LATE_MICROS).length / micros.length;
  return [
    compare(figure(pools, (micros) => percentile(micros, 0.99)), {
      ...ABOUT,
      metric: `p99 of a call, ${how}`,
      target: { ratioMax: 1 },
    }),
    compare(figure(pools, median), { ...ABOUT, metric: `p50 of a call, ${how}` }),
    compare(figure(pools, percentLate), { ...ABOUT, unit: "%", metric: `calls over ${LATE_MICROS} us, ${how}` }),
  ];
}

/**
 * A round is too short for a p99, so the calls of all rounds are pooled. Each pool draws as many rounds as there were, with
 * repetition and the same for both sides (Efron's bootstrap). The quartiles over the pools say how much of a ratio is chance.
 */
function resample({ ours, reference }: Calls): Calls {
  const random = seededRandom(1);
  const draws = Array.from({ length: POOLS }, () => ours.map(() => Math.floor(random() * ours.length)));
  const pool = (rounds: number[][]) => draws.map((draw) => draw.flatMap((round) => rounds[round]!));
  return { ours: pool(ours), reference: pool(reference) };
}

/** Other work on every core that this process may use. */
async function startHogs({ resources }: CaseContext): Promise<void> {
  const hogs = Array.from({ length: availableParallelism() }, () => resources.start([process.execPath, HOG]));
  await Promise.all(hogs.map((hog) => hog.answer()));
}
