import { expect, test } from "bun:test";
import { settled } from "../../lib/base/testing/mod.ts";
import { job } from "./job_fixture.ts";
import { estimateMs, runJobs } from "./job_queue.ts";
import type { Job } from "./jobs.ts";

/** The names of the jobs that were running after each start, on two cores. */
async function overlapsOf(jobs: Job[], mayStart = (_: Job): boolean => true): Promise<string[]> {
  const running = new Set<string>();
  const overlaps: string[] = [];
  async function run({ name }: Job): Promise<void> {
    overlaps.push([...running.add(name)].join(""));
    await settled();
    running.delete(name);
  }
  await runJobs(jobs, { cores: 2, mayStart, run });
  return overlaps;
}

test.each([[1000, 2], [600, 3], [0, 4]])("of jobs that compute %d ms a second, %d run at once", async (cpuMs, most) => {
  const overlaps = await overlapsOf([..."abcdefghijkl"].map((name) => job(name, { cost: { wallMs: 1000, cpuMs } })));
  expect(overlaps).toHaveLength(12);
  expect(Math.max(...overlaps.map((names) => names.length))).toBe(most);
});

test("the longest job starts first, an exclusive one runs alone, and a second seed comes last", async () => {
  const jobs = [
    job("2", { round: 2 }),
    job("X", { isExclusive: true }),
    job("a", { cost: { wallMs: 1, cpuMs: 1 } }),
    job("b"),
  ];
  expect(await overlapsOf(jobs)).toEqual(["b", "ba", "X", "2"]);
});

test("an estimate counts a shared installer once", () => {
  const installers = { "install_tools.ts": 5000 };
  expect(estimateMs([job("a", { installers }), job("b", { installers })], 2)).toBe(
    estimateMs([job("a"), job("b")], 2) + 5000,
  );
});

test("a job that may not start does not hold back later ones", async () => {
  expect(await overlapsOf([job("a"), job("b")], ({ name }) => name !== "a")).toEqual(["b"]);
});
