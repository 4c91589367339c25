/** Both sides of `cell __image`. The child reads its job as one line of JSON, and prints a line for each report. */
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { CellError, type Code, isDiskFull, toCellError } from "../../base/mod.ts";
import { quoted } from "../format/mod.ts";
import type { PullProgress } from "./progress.ts";
import { type PullJob, runJob } from "./pull_job.ts";

type Report = PullProgress | { readonly code: Code; readonly message: string };

/** Like `runJob`, in a child that `command` starts. */
export async function runJobInChild(
  command: readonly string[],
  job: PullJob,
  onProgress: (progress: PullProgress) => void,
  signal: AbortSignal | undefined,
): Promise<void> {
  await using child = Bun.spawn([...command], {
    env: process.env,
    stdio: ["pipe", "pipe", "pipe"],
    ...signal && { signal },
  });
  const stderr = child.stderr.text();
  await child.stdin.write(`${JSON.stringify(job)}\n`);
  await child.stdin.flush();
  for await (const line of createInterface({ input: Readable.from(child.stdout) })) {
    const report = JSON.parse(line) as Report;
    if ("code" in report) throw new CellError(report.code, report.message);
    onProgress(report);
  }
  if (await child.exited === 0) return;
  const words = (await stderr).trim();
  const end = child.signalCode ?? `exit code ${child.exitCode}`;
  throw new CellError("UNAVAILABLE", `the process that pulls it has ended with ${end}${words && `: ${quoted(words)}`}`);
}

/** The child's side of `runJobInChild`. It gives up when its parent has ended. */
export async function servePull(): Promise<void> {
  const report = (message: Report): void => console.log(JSON.stringify(message));
  const orphaned = new AbortController();
  for await (const line of createInterface({ input: process.stdin }).on("close", () => orphaned.abort())) {
    return await runJob(JSON.parse(line) as PullJob, report, orphaned.signal).catch((error) => {
      const { code, message } = toCellError(error, isDiskFull(error) ? "RESOURCE_EXHAUSTED" : "FAILED_PRECONDITION");
      report({ code, message });
    });
  }
}
