import { LogFile } from "../host/logs/mod.ts";
import { describeFailure, failedStart, type RunningService } from "../service/mod.ts";
import { Heartbeat } from "./heartbeat.ts";
import { runRole, type RunRoleOptions } from "./run_role.ts";
import type { WorkerArguments } from "./worker_arguments.ts";

/**
 * Runs `role` inside a process that has other work too. The role has its own log and heartbeat, and stopping it does
 * not end the process. A failed start is also logged.
 */
export async function runRoleInProcess(
  worker: WorkerArguments,
  role: string,
  options: Omit<RunRoleOptions, "log">,
): Promise<RunningService> {
  const log = new LogFile(worker.instance);
  const note = (line: string): void => log.line("system", line);
  try {
    const service = await runRole(worker, role, { ...options, log: note });
    const heartbeat = new Heartbeat(service, worker, log);
    void service.stopped.then(() => {
      heartbeat.stop();
      log.close();
    });
    return service;
  } catch (error) {
    note(`${failedStart(worker.instance)}${describeFailure(error)}`);
    log.close();
    throw error;
  }
}
