import { CellError, type Code, toCellError } from "../../base/mod.ts";
import type { GitJob, JobHost, JobResults } from "./thread_job_types.ts";

/** A message from a job's thread: a request to its host, its result, or an error. At most one request is pending. */
type Report =
  | { readonly question: keyof JobHost; readonly parameters: unknown[] }
  | { readonly result: unknown }
  | { readonly code: Code; readonly message: string };

declare const self: Worker;

/**
 * Runs a git operation in a new thread. Rethrows the errors of `host` unchanged, and throws the reason of `signal` when
 * it aborts.
 */
export async function runInThread<Job extends GitJob>(
  job: Job,
  host: JobHost,
  signal: AbortSignal,
): Promise<JobResults[Job["kind"]]> {
  signal.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<unknown>();
  // This module is also the thread's entry point, because in the compiled binary a second entry point would run as the
  // main program.
  const worker = new Worker(import.meta.url, { env: { [THREAD_VARIABLE]: "1" } } as WorkerOptions);
  signal.addEventListener("abort", () => reject(signal.reason));
  worker.onerror = ({ message }) => reject(new CellError("DATA_LOSS", `its answer is damaged: ${message}`));
  worker.addEventListener("close", () => reject(new CellError("DATA_LOSS", "its answer is cut off")));
  worker.onmessage = async ({ data }: MessageEvent<Report>) => {
    if ("result" in data) return resolve(data.result);
    if ("code" in data) return reject(new CellError(data.code, data.message));
    try {
      const answer = await Reflect.apply(host[data.question], host, data.parameters);
      if (!signal.aborted) worker.postMessage({ answer });
    } catch (error) {
      reject(error);
    }
  };
  worker.postMessage(job);
  try {
    return await promise as JobResults[Job["kind"]];
  } finally {
    worker.terminate();
  }
}

/** The environment variable that distinguishes a job's thread from other threads that import this module. */
const THREAD_VARIABLE = "CELL_GIT_THREAD";

async function serve({ data: job }: MessageEvent<GitJob>): Promise<void> {
  const report = (message: Report): void => self.postMessage(message);
  const ask = (question: keyof JobHost) => (...parameters: unknown[]) =>
    new Promise<never>((resolve) => {
      self.onmessage = ({ data }) => resolve(data.answer as never);
      report({ question, parameters });
    });
  const { runJob } = await import("./run_fetch_or_push.ts");
  try {
    report({
      result: await runJob(job, { advertise: ask("advertise"), exchange: ask("exchange"), change: ask("change") }),
    });
  } catch (error) {
    const { code, message } = toCellError(error, "DATA_LOSS");
    report({
      code,
      message: error instanceof CellError ? message : `its data is damaged: ${message.split("\n").at(-1)}`,
    });
  }
}

if (!Bun.isMainThread && process.env[THREAD_VARIABLE] !== undefined) self.onmessage = serve;
