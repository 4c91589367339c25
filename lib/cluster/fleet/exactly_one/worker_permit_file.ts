import { type Permit, PermitFile } from "../../../host/home/mod.ts";
import type { PermitSlot } from "./lease_renewer.ts";

/** The agent's side of a service's permit file. */
export class WorkerPermitFile implements PermitSlot {
  /** The permit file. It stays open while a worker may run, because a replacement file would have a different lock. */
  #file: PermitFile | undefined;

  constructor(private readonly service: string) {}

  /**
   * Returns the permit that the previous agent left, if its worker still runs or it was withdrawn. Drops any other
   * permit, since it may be from an earlier boot, or cloned from a machine that still uses it.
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
