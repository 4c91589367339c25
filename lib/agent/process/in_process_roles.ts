import { toCellError } from "../../base/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import { roleOf } from "../../package/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import type { RunningService } from "../../service/mod.ts";
import type { ExitStatus, InstanceId } from "../core/mod.ts";
import type { WorkerCode } from "./worker_code.ts";
import { workerEnvironment } from "./worker_environment.ts";

/** How in-process roles are hosted. */
export interface InProcessRolesOptions {
  /** The roles that run in this process. */
  readonly roles: readonly RoleEntry[];
  log(line: string): void;
  /** Called when an instance has ended. */
  onExit(id: InstanceId, status: ExitStatus): void;
}

/** An instance of a role in this process. */
interface InProcessRole {
  readonly id: InstanceId;
  /** The running role; undefined if it failed to start. */
  readonly service: Promise<RunningService | undefined>;
}

/**
 * Runs roles inside the agent's process, on a machine without the memory for a process each. The supervisor sees them
 * as workers with the agent's pid. They cannot be killed, so the agent waits for them to end.
 */
export class InProcessRoles {
  readonly #instances = new Map<string, InProcessRole>();
  /** The exits that are buffered during a pause; undefined while exits are reported at once. */
  #untold: { id: InstanceId; status: ExitStatus }[] | undefined;

  constructor(private readonly options: InProcessRolesOptions) {}

  get size(): number {
    return this.#instances.size;
  }

  has(id: InstanceId): boolean {
    return this.#instances.has(formatInstanceId(id));
  }

  /** Starts an instance. Returns false, and does nothing, if the package is not an in-process role. */
  admit(id: InstanceId, code: WorkerCode): boolean {
    const { roles } = this.options;
    const role = roles.length === 0 ? undefined : roleOf(code.package);
    if (role === undefined || !roles.some(({ name }) => name === role)) return false;
    const instance = formatInstanceId(id);
    const hosted: InProcessRole = { id, service: this.#run(id, role, code).catch(() => undefined) };
    this.#instances.set(instance, hosted);
    void hosted.service.then((service) => service?.stopped.then(() => service)).then((service) => {
      this.#instances.delete(instance);
      this.#tell(id, { code: service === undefined || service.lost !== undefined ? 1 : 0, signal: null });
    });
    return true;
  }

  /** Lets an instance finish its calls and end. */
  end(id: InstanceId): void {
    const hosted = this.#instances.get(formatInstanceId(id));
    if (hosted !== undefined) void this.#drain(hosted);
  }

  /** Stops all roles before an `exec`, without reporting their exits to the supervisor. */
  async pause(): Promise<void> {
    this.#untold ??= [];
    await Promise.all([...this.#instances.values()].map((hosted) => this.#drain(hosted)));
  }

  /** Reports the buffered exits after a failed `exec`. */
  resume(): void {
    const untold = this.#untold ?? [];
    this.#untold = undefined;
    for (const { id, status } of untold) this.#tell(id, status);
  }

  async #drain({ id, service }: InProcessRole): Promise<void> {
    try {
      await (await service)?.drain();
    } catch (error) {
      this.options.log(`error: ending ${formatInstanceId(id)}: ${toCellError(error).message}`);
    }
  }

  #tell(id: InstanceId, status: ExitStatus): void {
    if (this.#untold === undefined) this.options.onExit(id, status);
    else this.#untold.push({ id, status });
  }

  async #run(id: InstanceId, role: string, code: WorkerCode): Promise<RunningService> {
    // Import lazily, so that a machine whose roles run in separate processes never loads this code.
    const { runRoleInProcess } = await import("../../worker/mod.ts");
    const instance = formatInstanceId(id);
    const worker = { ...id, instance, release: code.release, package: code.package };
    const env = workerEnvironment(instance, code.env);
    return await runRoleInProcess(worker, role, { roles: this.options.roles, env, isHeld: code.isHeld });
  }
}
