import { Running, type RunningOptions } from "./running_process.ts";

/** How a finished command ended. */
export interface Finished {
  exit: number;
  stdout: string;
  stderr: string;
}

/** Runs a program to its end. */
export async function runToEnd(command: string[], options: RunningOptions): Promise<Finished> {
  const running = new Running(command, options);
  const exit = await running.exited();
  return { exit, stdout: running.stdout, stderr: running.stderr };
}
