import { claimInstance } from "../host/home/mod.ts";
import { findRole, hostRole, type RoleEntry, type RoleHost, roleSchema } from "../service/role/mod.ts";
import type { RunningService } from "../service/mod.ts";
import { awaitStartPermission, mayFinish } from "./agent_link.ts";
import type { WorkerArguments } from "./worker_arguments.ts";

/** How an instance of a role is run. */
export interface RunRoleOptions {
  /** The built-in services (roles) of this binary. */
  readonly roles: readonly RoleEntry[];
  readonly env: RoleHost["env"];
  /**
   * Whether the role must wait for the agent's permission, because another process still holds a resource that it
   * needs.
   */
  readonly isHeld: boolean;
  /** See `Signals.onEarlyStart`. @default no callback */
  readonly onEarlyStart?: (stop: () => Promise<void>) => void;
  readonly log: (line: string) => void;
}

/** Runs `role` in this process as an instance of a deployed service. Throws if it fails to start. */
export async function runRole(
  worker: WorkerArguments,
  role: string,
  { roles, env, isHeld, onEarlyStart, log }: RunRoleOptions,
): Promise<RunningService> {
  const { service, number, release } = worker;
  const entry = findRole(roles, role);
  // A role's code is in this binary, so use this binary's schema, whichever version of Cell made the package.
  const schema = await roleSchema(entry, service);
  const claim = await claimInstance(service, number, { species: schema.species, release });
  try {
    // Load the code while the previous process still serves, to shorten the downtime between the two.
    const loaded = await entry.load();
    if (isHeld && loaded.startsEarly) onEarlyStart?.(() => loaded.stop().then(() => loaded.drained?.()));
    const endPredecessor = isHeld ? () => awaitStartPermission(worker, schema.species) : undefined;
    const handOver = (): void => void mayFinish(worker);
    return await hostRole(loaded, { schema, claim, env, log, endPredecessor, handOver });
  } catch (error) {
    claim.release();
    throw error;
  }
}
