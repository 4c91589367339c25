import { statSync } from "node:fs";
import type { DeployRequest } from "../../service/agent_api/mod.ts";
import { CellError, holdsWithin, MIB, notStartedError, orElse, SECOND, toCellError } from "../../base/mod.ts";
import { packageManifest, packRole, roleOf } from "../../package/mod.ts";
import { findRole, type RoleEntry, roleSchema } from "../../service/role/mod.ts";
import type { StoredService } from "../../state/mod.ts";
import type { Supervisor } from "../supervisor/mod.ts";

/** The minimum memory for running each role in its own process. With less, roles run inside the agent. */
export const APART_BYTES_MIN = 1024 * MIB;
/** How long `restartWhenUp` waits for an adopted process to answer its first ping. Only a hung process takes longer. */
const ADOPTION_MS_MAX = 5 * SECOND;

/** The agent's options for built-in roles. */
export interface RolesOptions {
  /** The roles that can be deployed; undefined for an agent that runs no roles. */
  readonly roles: readonly RoleEntry[] | undefined;
  /** The total memory of this node. */
  readonly memoryBytes: number;
}

/** The agent's `deploy` method. */
type Deploy = (request: DeployRequest) => Promise<unknown>;

/** The built-in services (roles), such as the gateway, that are or may be deployed on this node. */
export class LocalRoles {
  readonly #table: readonly RoleEntry[] | undefined;
  /** The roles that run in the agent's own process. */
  readonly inProcess: readonly RoleEntry[];

  constructor({ roles, memoryBytes }: RolesOptions) {
    this.#table = roles;
    this.inProcess = memoryBytes < APART_BYTES_MIN ? roles?.filter(({ isApart }) => !isApart) ?? [] : [];
  }

  /** The advice for a caller of a role that is not deployed; empty for any other name. */
  adviceFor(name: string): string {
    const isRole = this.#table?.some((role) => role.name === name) === true;
    return isRole ? ` It is a role: \`cell deploy ${name}\` starts it.` : "";
  }

  /** Whether a stored service is ignored because it is a role and this agent runs no roles. */
  isOff({ releases }: StoredService): boolean {
    return this.#table === undefined && releases.some((release) => roleOf(release.package) !== undefined);
  }

  /**
   * Throws FAILED_PRECONDITION if a package is a role that cannot run here, and ALREADY_EXISTS if a role and a user's
   * service would share a name.
   */
  async assertFits({ service, package: sha256 }: DeployRequest, before: StoredService | undefined): Promise<void> {
    const role = roleOf(sha256);
    if (role !== undefined) {
      if (this.#table === undefined) {
        const advice = "End it with cell down, and start one that plays roles with cell up.";
        const why = "the agent of this node was started as a worker and plays no roles";
        throw notStartedError("FAILED_PRECONDITION", `deploying ${service}: ${why}. ${advice}`);
      }
      findRole(this.#table, role);
    }
    const newest = before?.releases.at(-1);
    if (newest === undefined) return;
    const held = roleOf(newest.package);
    if (held === role) return;
    const owner = held === undefined
      ? `a service that was deployed from ${packageManifest(newest.package).entry}`
      : `the role ${held}`;
    const what = role === undefined ? service : `the role ${role}`;
    const message =
      `deploying ${what}: ${owner} has the name ${service} here and keeps it. Choose another one with --name.`;
    throw new CellError("ALREADY_EXISTS", message, { data: { service } });
  }

  /**
   * Replaces the role processes that still run the old binary after an upgrade of Cell, like a new deploy of each role.
   */
  async renew(supervisor: Supervisor, deploy: Deploy, log: (line: string) => void): Promise<void> {
    if (this.#table === undefined || this.#table.length === 0) return;
    for (const { name, stopped, releases } of supervisor.deployed.all()) {
      const { package: sha256 } = releases.at(-1)!;
      const role = stopped ? undefined : roleOf(sha256);
      if (role === undefined) continue;
      try {
        const entry = findRole(this.#table, role);
        const renewed = packRole({ role, schema: await roleSchema(entry, name), swap: entry.swap });
        // Do not redeploy a role that the cluster manages (marked `kept`), because only the cluster may change its
        // package.
        const isNew = renewed.sha256 !== sha256 && releases.at(-1)!.marks.kept === undefined;
        // If the old process ends first, a rollback would only start this binary under the old schema. And calls may fail
        // for other reasons, as in a store that waits for its members. So there is no trial.
        const trial = entry.swap === "after" && { observeMs: 0 };
        // Force the deploy even if the role's schema has changed. Only the old binary implemented the old schema, so no
        // process could go on serving it.
        if (isNew) await deploy({ service: name, package: renewed.sha256, mode: "deploy", force: true, ...trial });
        else if (runsOtherProgram(name, supervisor)) await restartWhenUp(name, supervisor);
      } catch (error) {
        log(`error: renewing the role ${name}: ${toCellError(error).message}`);
      }
    }
  }
}

/**
 * Restarts a service whose processes this agent adopted from the previous agent, once they are known to be up. An
 * earlier restart would stop those processes before their replacements have started.
 */
export async function restartWhenUp(service: string, supervisor: Supervisor): Promise<void> {
  await holdsWithin(ADOPTION_MS_MAX, () => supervisor.core.isUp(service));
  if (supervisor.core.service(service) !== undefined) supervisor.restart(service);
}

/** Whether an instance of a service runs another binary than the agent, and is not on its way out. */
export function runsOtherProgram(service: string, { core }: Supervisor): boolean {
  return core.instancesOf(service).some(({ pid, state }) =>
    state !== "draining" && pid !== undefined && !runsThisProgram(pid)
  );
}

/** Whether a process was started from the same file as this one, which may have been replaced since. */
function runsThisProgram(pid: number): boolean {
  if (pid === process.pid) return true;
  // `/proc/PID/exe` may be unreadable, as for a process with more capabilities. Then return false: an extra restart is
  // harmless.
  const [own, other] = orElse(
    () => [process.pid, pid].map((one) => statSync(`/proc/${one}/exe`, { throwIfNoEntry: false })),
    [],
  );
  return own !== undefined && (other === undefined || (own.ino === other.ino && own.dev === other.dev));
}
