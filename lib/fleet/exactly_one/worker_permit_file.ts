import { succeeds } from "../../base/mod.ts";
import { ENDLESS_MS, type Permit, PermitFile } from "../../host/home/mod.ts";
import { bootMs } from "../../host/sys/mod.ts";
import { PERMIT_MS, type PermitSlot } from "./lease_renewer.ts";

/** The agent's side of a permit file, which tells an `exactly-one` worker until when it may run. */
export class WorkerPermitFile implements PermitSlot {
  /** The permit file. It stays open while a worker may run, because a replacement file would have a different lock. */
  #file: PermitFile | undefined;
  /** The permit that was last written to the open permit file, or renewed in it. */
  #permit: Permit | undefined;
  #soleFence: number | undefined;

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
      this.#permit = file && permit && withAcknowledgement(permit, file.acknowledgedMs());
      this.persist();
      return this.#permit;
    }
    if (permit?.untilMs !== 0) file.remove();
    file.close();
    return permit?.untilMs === 0 ? permit : undefined;
  }

  write(permit: Permit): void {
    try {
      const file = this.#file ??= PermitFile.create(this.service);
      if (!isRenewal(permit, this.#permit)) file.write(permit);
      else if (!file.tryRenew(permit.untilMs)) file.writeRenewal(permit);
      this.#permit = permit;
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /**
   * Writes the permit's latest deadline to disk, which an ordinary renewal skips, so that the deadline outlasts this
   * agent. If the write fails, the permit only expires sooner.
   */
  persist(): void {
    succeeds(() => this.#permit && this.#file?.writeRenewal(this.#permit));
  }

  /** Whether no worker relies on an endless permit. After a permit with a deadline was written, a true answer is final. */
  isBounded(): boolean {
    const file = PermitFile.open(this.service);
    try {
      return (this.#file ?? file)?.acknowledgedMs() !== ENDLESS_MS;
    } finally {
      file?.close();
    }
  }

  mayShorten(): boolean {
    return this.#file?.isLengthFollowed() === true;
  }

  setSoleCopy(fence: number | undefined): void {
    PermitFile.setSoleCopy(this.service, fence);
    this.#soleFence = fence;
  }

  /** Writes an endless permit anew if its file was deleted and its worker has ended. No renewal would notice the loss. */
  restore(): void {
    const file = this.#file;
    const permit = this.#permit;
    if (permit?.untilMs !== ENDLESS_MS || !file?.isRemoved || !file.tryLock()) return;
    this.#file = PermitFile.create(this.service);
    file.close();
    this.write(permit);
    this.setSoleCopy(this.#soleFence);
  }

  vacate(): boolean {
    const file = this.#file;
    if (file === undefined || !file.tryLock()) return false;
    try {
      const permit = file.read();
      if (permit !== undefined) file.write({ ...permit, untilMs: 0 });
    } catch {
      // The permit file was removed, so no worker can find the permit and it need not be withdrawn.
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
    this.#file = this.#permit = undefined;
  }
}

function isRenewal({ lease, leaseMs, fence, untilMs }: Permit, before: Permit | undefined): boolean {
  // An ordinary renewal ends with the agent, and an endless permit has to outlast it.
  if (untilMs === ENDLESS_MS) return false;
  const hasSameTerms = before?.lease === lease && before.leaseMs === leaseMs && before.fence === fence;
  return hasSameTerms && before.untilMs > 0 && untilMs >= before.untilMs;
}

/**
 * Extends `permit` to the deadline that the worker has acknowledged, since after an agent crash only the worker knows
 * the last renewal. Ignores a deadline later than any renewal could have granted.
 */
function withAcknowledgement(permit: Permit, acknowledgedMs: number): Permit {
  if (permit.untilMs === 0 || acknowledgedMs > bootMs() + PERMIT_MS) return permit;
  return { ...permit, untilMs: Math.max(permit.untilMs, acknowledgedMs) };
}
