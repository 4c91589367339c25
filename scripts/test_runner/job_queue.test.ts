import { expect, test } from "bun:test";
import { type Job, runJobs } from "./job_queue.ts";

/** Runs a job for each letter; capitals are exclusive. Returns which jobs were running after each start. */
async function overlapsOf(names: string, hasSpareTime: boolean): Promise<string[]> {
  const running = new Set<string>();
  const overlaps: string[] = [];
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  const jobs = [...names].map((name): Job<string> => ({
    isExclusive: name === name.toUpperCase(),
    async run() {
      overlaps.push([...running.add(name)].join(""));
      await turn();
      running.delete(name);
      return name;
    },
  }));
  const sample = async (): Promise<boolean> => hasSpareTime || await turn().then(() => false);
  const results = await runJobs(jobs, { jobsMin: 2, jobsMax: 4, hasSpareTime: sample });
  expect(results.toSorted()).toEqual([...names].toSorted());
  return overlaps;
}

const mostAtOnce = (overlaps: string[]): number => Math.max(...overlaps.map((names) => names.length));

test("idle cores get more jobs, up to the maximum", async () => {
  expect(mostAtOnce(await overlapsOf("abcdefg", true))).toBe(4);
});

test("busy cores get the minimum number of jobs", async () => {
  expect(mostAtOnce(await overlapsOf("abcdefg", false))).toBe(2);
});

test("an exclusive job runs alone", async () => {
  expect(await overlapsOf("aXbY", true)).toEqual(["X", "Y", "a", "ab"]);
});
