/** Runs one round of the programs without Cell, and prints its results and the tree. Then it ends like a crash. */
import { describeTree, runRound } from "./program/programs.ts";

const { seeds, round } = JSON.parse(process.argv[2]!) as { seeds: number[]; round: number };
const results = await runRound(seeds, round, async () => {});
await Bun.write(Bun.stdout, JSON.stringify({ results, tree: describeTree(seeds) }));
process.kill(process.pid, "SIGKILL");
