import { claimInstance } from "../../host/home/mod.ts";
import { findRole, hostRole, type RoleEntry, type RoleHost, roleSchema } from "../../service/role/mod.ts";
import type { RunningService } from "../../service/mod.ts";
import { awaitStartPermission } from "./agent_link.ts";
import type { WorkerArguments } from "./worker_arguments.ts";

/** How an instance of a role is run. */
export interface RunRoleOptions {
  /** The roles that this program has. */
  readonly roles: readonly RoleEntry[];
  readonly env: RoleHost["env"];
  /** The agent says when the role may begin: another process has what it needs until then. */
  readonly isHeld: boolean;
  /** See `Signals.onEarlyStart`. @default nobody is told */
  readonly onEarlyStart?: (stop: () => Promise<void>) => void;
  readonly log: (line: string) => void;
}

/** Runs `role` in this process as an instance of a deployed service. Throws what keeps it from beginning. */
export async function runRole(
  worker: WorkerArguments,
  role: string,
  { roles, env, isHeld, onEarlyStart, log }: RunRoleOptions,
): Promise<RunningService> {
  const { service, number, release } = worker;
  const entry = findRole(roles, role);
  // The code is this program's, so its types are too, whatever version of cell made the package.
  const schema = await roleSchema(entry, service);
  const claim = await claimInstance(service, number, { species: schema.species, release });
  try {
    // Its code is loaded while the process before it still serves: nobody does between that one's end and this start.
    const loaded = await entry.load();
    if (isHeld && loaded.startsEarly) onEarlyStart?.(() => loaded.stop());
    const endPredecessor = isHeld ? () => awaitStartPermission(worker, schema.species) : undefined;
    return await hostRole(loaded, { schema, claim, env, log, endPredecessor });
  } catch (error) {
    claim.release();
    throw error;
  }
}
