import type { Registration } from "../../service/agent_api/mod.ts";
import { CellError } from "../../base/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import type { Supervisor } from "../supervisor/mod.ts";

/**
 * Makes the lock of a sandboxed instance, and returns `pid`. That is the pid that the kernel names for the connection: the
 * one in the registration is of the worker's namespace. Throws FAILED_PRECONDITION
 * for every process but the instance's worker, and ALREADY_EXISTS like `claimInstance`.
 */
export async function claimInstanceName(
  supervisor: Supervisor,
  { service, number, release, species }: Registration,
  pid: number | undefined,
): Promise<number> {
  const { processes, core } = supervisor;
  const id = { service, number };
  const launcherPid = processes.pidOf(id);
  const started = pid === undefined ? undefined : processes.identifyWorker(id, pid);
  if (pid === undefined || started === undefined) {
    throw new CellError("FAILED_PRECONDITION", `taking the name ${formatInstanceId(id)}: the caller is not its worker`);
  }
  supervisor.apply(core.onWorkerKnown(id, launcherPid!, pid, supervisor.now()));
  await started.claimNameFor({ release, species });
  return pid;
}
