/** The environment variables. CELL_SEED replays one seed; CELL_SEEDS sets a number of fresh seeds to run. */
export type SeedEnvironment = Readonly<Record<string, string | undefined>>;

/** How a test runs its seeds. */
export interface SeedOptions {
  /** The path of the test file, `import.meta.path`: part of the command that replays a seed. */
  readonly file: string;
  /** The test's name, or a part that identifies it. */
  readonly test: string;
  /** The number of seeds to run unless the environment overrides it. Half are fixed, and half are new in each run. */
  readonly count: number;
}

/** The first fixed seed. */
const FIXED_FROM = 1;
/** Seeds are whole numbers below this. */
const SEEDS_END = 2 ** 31;

/**
 * Returns the seeds for a run. By default half are fixed, and half are fresh and count up from `freshFrom`. CELL_SEED
 * selects a single seed, and CELL_SEEDS selects that many fresh seeds.
 */
export function chooseSeeds(count: number, environment: SeedEnvironment, freshFrom: number): number[] {
  const { CELL_SEED: only, CELL_SEEDS: many } = environment;
  if (only !== undefined) return [Number(only)];
  const fresh = (length: number) => Array.from({ length }, (_, index) => (freshFrom + index) % SEEDS_END);
  if (many !== undefined) return fresh(Number(many));
  const fixed = Math.ceil(count / 2);
  return [...Array.from({ length: fixed }, (_, index) => FIXED_FROM + index), ...fresh(count - fixed)];
}

/**
 * Calls `run` for each seed. Throws the first error, with the command that replays its seed. CELL_SEED replays one
 * seed; CELL_SEEDS=1000 tries 1000 fresh seeds.
 */
export function forEachSeed(options: SeedOptions, run: (seed: number) => void): void {
  const seeds = chooseSeeds(options.count, environmentOfProcess(), Date.now() % SEEDS_END);
  for (const seed of seeds) {
    try {
      run(seed);
    } catch (error) {
      const command = `CELL_SEED=${seed} bun test ${options.file} -t "${options.test}"`;
      throw new Error(`${error instanceof Error ? error.message : error}\nagain: ${command}`, { cause: error });
    }
  }
}

/** Returns `process.env`, or an empty object in a runtime without `process`. */
function environmentOfProcess(): SeedEnvironment {
  return (globalThis as { process?: { env?: SeedEnvironment } }).process?.env ?? {};
}
