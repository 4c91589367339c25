import { type Permit, PermitFile } from "../../../host/home/mod.ts";
import type { PermitSlot } from "./lease_renewer.ts";

/** The agent's side of a service's permit file. */
export class WorkerPermitFile implements PermitSlot {
  /** Stays open while a worker may run: a file that is put in its place has another lock. */
  #file: PermitFile | undefined;

  constructor(private readonly service: string) {}

  /**
   * The permit that the agent before this one has left, if its worker runs or it was withdrawn. Any other is dropped, since
   * it may be of another boot, or a copy of a machine that still uses it.
   */
  inherit(): Permit | undefined {
    const file = PermitFile.open(this.service);
    const permit = file?.read();
    if (file === undefined || !file.tryLock()) {
      this.#file = file;
      return permit;
    }
    if (permit?.untilMs !== 0) file.remove();
    file.close();
    return permit?.untilMs === 0 ? permit : undefined;
  }

  write(permit: Permit): void {
    try {
      (this.#file ??= PermitFile.create(this.service)).write(permit);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  vacate(): boolean {
    const file = this.#file;
    if (file === undefined || !file.tryLock()) return false;
    try {
      const permit = file.read();
      if (permit !== undefined) file.write({ ...permit, untilMs: 0 });
    } catch {
      // The file was removed, so no worker finds it.
    }
    this.close();
    return true;
  }

  clear(): void {
    this.close();
    const file = PermitFile.open(this.service);
    if (file?.tryLock()) file.remove();
    file?.close();
  }

  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }
}
