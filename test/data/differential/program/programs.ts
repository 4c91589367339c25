/** Seeded random programs that work in the current folder, each in a subfolder of its own. They keep files open between calls. */
import { Databases } from "./databases.ts";
import { Dice } from "./dice.ts";
import { Files } from "./files.ts";

const STEPS = 120;
const programs = new Map<number, readonly [Files, Databases]>();

/** Runs one round of each program, and returns the results of the steps. `pause` is awaited after some of them. */
export async function runRound(seeds: number[], round: number, pause: () => Promise<void>): Promise<string[]> {
  process.umask(0o022);
  const results = await Promise.all(seeds.map(async (seed) => {
    const dice = new Dice(`${seed} ${round}`);
    const lines = [] as string[];
    while (lines.length < STEPS) {
      lines.push(dice.pick(partsOf(seed)).step(dice));
      if (dice.below(3) === 0) await pause();
    }
    return lines;
  }));
  return results.flat();
}

/** Describes the files and the databases of each program. */
export function describeTree(seeds: number[]): string[] {
  return seeds.flatMap(partsOf).flatMap((part) => part.describe());
}

function partsOf(seed: number): readonly [Files, Databases] {
  if (!programs.has(seed)) programs.set(seed, [new Files(`seed-${seed}/files`), new Databases(`seed-${seed}/sql`)]);
  return programs.get(seed)!;
}
