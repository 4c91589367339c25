import { toCellError } from "../../base/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import { roleOf } from "../../project/package/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import type { RunningService } from "../../service/mod.ts";
import type { ExitStatus, InstanceId } from "../core/mod.ts";
import { workerEnvironment } from "./worker_environment.ts";
import type { WorkerCode } from "./processes.ts";

/** How guests are hosted. */
export interface GuestsOptions {
  /** The roles that are played in this process. */
  readonly roles: readonly RoleEntry[];
  log(line: string): void;
  /** An instance has ended. */
  onExit(id: InstanceId, status: ExitStatus): void;
}

/** An instance of a role in this process. */
interface Guest {
  readonly id: InstanceId;
  /** Undefined when it did not begin. */
  readonly service: Promise<RunningService | undefined>;
}

/**
 * Instances of roles that live in the agent's own process, on a machine without the memory for a process each. To the
 * supervisor they are workers that have the agent's pid. They cannot be killed: their end is waited for.
 */
export class Guests {
  readonly #guests = new Map<string, Guest>();
  /** Exits that nobody has heard of yet; undefined while they are told at once. */
  #untold: { id: InstanceId; status: ExitStatus }[] | undefined;

  constructor(private readonly options: GuestsOptions) {}

  get size(): number {
    return this.#guests.size;
  }

  has(id: InstanceId): boolean {
    return this.#guests.has(formatInstanceId(id));
  }

  /** Begins an instance. False, and nothing happens, for a package that is not a role of this process. */
  admit(id: InstanceId, code: WorkerCode): boolean {
    const { roles } = this.options;
    const role = roles.length === 0 ? undefined : roleOf(code.package);
    if (role === undefined) return false;
    const instance = formatInstanceId(id);
    const guest: Guest = { id, service: this.#play(id, role, code).catch(() => undefined) };
    this.#guests.set(instance, guest);
    void guest.service.then((service) => service?.stopped.then(() => service)).then((service) => {
      this.#guests.delete(instance);
      this.#tell(id, { code: service === undefined || service.lost !== undefined ? 1 : 0, signal: null });
    });
    return true;
  }

  /** Lets an instance finish its calls and end. */
  end(id: InstanceId): void {
    const guest = this.#guests.get(formatInstanceId(id));
    if (guest !== undefined) void this.#drain(guest);
  }

  /** Ends all for a program that takes the place of this one, and keeps their exits from the supervisor. */
  async pause(): Promise<void> {
    this.#untold ??= [];
    await Promise.all([...this.#guests.values()].map((guest) => this.#drain(guest)));
  }

  /** The other program did not come: what has ended meanwhile is told. */
  resume(): void {
    const untold = this.#untold ?? [];
    this.#untold = undefined;
    for (const { id, status } of untold) this.#tell(id, status);
  }

  async #drain({ id, service }: Guest): Promise<void> {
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

  async #play(id: InstanceId, role: string, code: WorkerCode): Promise<RunningService> {
    // Nothing of this is loaded on a machine whose roles have processes of their own.
    const { playInside } = await import("../worker/mod.ts");
    const instance = formatInstanceId(id);
    const worker = { ...id, instance, release: code.release, package: code.package };
    const env = workerEnvironment(instance, code.env);
    return await playInside(worker, role, { roles: this.options.roles, env, isHeld: code.isHeld });
  }
}
