import { expect, test } from "bun:test";
import { job } from "./job_fixture.ts";
import { runJob } from "./run_job.ts";

const OPTIONS = { signal: new AbortController().signal, showsOutput: false };

test("a job that hangs is killed, and fails", async () => {
  const attempt = await runJob(job("hangs", { command: ["sleep", "600"] }), { ...OPTIONS, limitMs: 100 });
  expect(attempt).toMatchObject({ passed: 0, failures: [{ message: "was killed after 0.1 s" }] });
});

test("a failed check keeps its output", async () => {
  const attempt = await runJob(job("lint", { command: ["sh", "-c", "echo unused; exit 3"] }), OPTIONS);
  expect(attempt).toMatchObject({ passed: 0, output: "unused\n", failures: [{ message: "exited with 3" }] });
});
