/** The environment variables, of which `chooseSeeds` reads CELL_SEED, CELL_SEEDS and CELL_SOAK. */
export type SeedEnvironment = Readonly<Record<string, string | undefined>>;

/** How a test runs its seeds. */
export interface SeedOptions {
  /** The path of the test file, `import.meta.path`: part of the command that replays a seed. */
  readonly file: string;
  /** The test's name, or a part that identifies it. */
  readonly test: string;
  /** The number of seeds to run unless the environment overrides it. */
  readonly count: number;
  /** Seeds that once found a fault. They run in addition, unless CELL_SEED names a seed. */
  readonly regressions?: readonly number[];
}

/** The first fixed seed. */
const FIXED_FROM = 1;
/** Seeds are whole numbers below this. */
const SEEDS_END = 2 ** 31;

/**
 * Returns the seeds for a run: 1 to `count`. In a soak half of them are fresh instead, and count up from `freshFrom`.
 * CELL_SEED selects a single seed, and CELL_SEEDS selects that many fresh seeds.
 */
export function chooseSeeds(
  count: number,
  environment: SeedEnvironment = environmentOfProcess(),
  freshFrom: number = Date.now(),
): number[] {
  const { CELL_SEED: only, CELL_SEEDS: many, CELL_SOAK: depth } = environment;
  if (only !== undefined) return [Number(only)];
  const fresh = (length: number) => Array.from({ length }, (_, index) => (freshFrom + index) % SEEDS_END);
  if (many !== undefined) return fresh(Number(many));
  const fixed = Number(depth) > 0 ? Math.ceil(count / 2) : count;
  return [...Array.from({ length: fixed }, (_, index) => FIXED_FROM + index), ...fresh(count - fixed)];
}

/**
 * Calls `run` for each seed. Throws the first error, with the command that replays its seed. CELL_SEED replays one
 * seed; CELL_SEEDS=1000 tries 1000 fresh seeds.
 */
export function forEachSeed(options: SeedOptions, run: (seed: number) => void): void {
  const regressions = "CELL_SEED" in environmentOfProcess() ? [] : options.regressions ?? [];
  for (const seed of [...regressions, ...chooseSeeds(options.count)]) {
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
