import type { Registration } from "../../service/agent_api/mod.ts";
import { CellError, SPECIES_PATTERN } from "../../base/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import type { Supervisor } from "../supervisor/mod.ts";

/**
 * Takes the instance lock on behalf of a sandboxed worker, and returns `pid`. The kernel reports `pid` for the
 * connection; the pid in the registration is valid only in the worker's namespace. Throws FAILED_PRECONDITION unless
 * the process is the instance's worker, and ALREADY_EXISTS like `claimInstance`.
 */
export async function claimInstanceName(
  supervisor: Supervisor,
  { service, number, release, species }: Registration,
  pid: number | undefined,
): Promise<number> {
  // The species is written into the lock file, so a sandbox must not choose its length.
  if (!SPECIES_PATTERN.test(species)) throw new CellError("INVALID_ARGUMENT", `naming ${service}: no species`);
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
