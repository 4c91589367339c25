/**
 * Tells a stalled machine from a broken release. On a machine that sleeps or has no processor time left, any timeout may
 * expire: Cell's own, a lease, or one in the service's code. So the agent measures the lost time, and judges each failure
 * by it. A machine that is only slow gets more time for a start, but excuses no failure.
 */
import { SECOND } from "../../base/mod.ts";

/** Most starts are over before the first sample. */
const SAMPLE_MS = 1 * SECOND;
/**
 * A start that wants to run and gets less than this share of a core is extended in proportion. During a failover, a
 * start from a cold disk may get only a tenth.
 */
const SLOW_SHARE = 0.25;
/** Below this share of a core, an instance counts as stalled. A machine that is only busy gives it more. */
const STALLED_SHARE = 0.02;
/** A failure is the machine's if this much time was lost shortly before. */
const STALLED_MS = 5 * SECOND;
/** Each good second cancels this share of a second of the lost time, so the longest stall counts for 40 s. */
const RECOVERY_SHARE = 0.25;
const LOST_MS_MAX = 15 * SECOND;
/** After this many stalled attempts in a row the release is blamed, because it may cause the stalls. */
export const EXCUSED_ATTEMPTS_MAX = 3;

/** The dependencies of `MachineStalls`. */
export interface MachineStallsOptions {
  /** A clock that also runs while the machine sleeps. */
  bootMs(): number;
  /** The processes of a service that are starting or on trial. */
  pidsOf(service: string): readonly number[];
  isWorking(pid: number): boolean;
  treeCpuMs(pid: number): number;
  /** Called when the processes of a service could not run for `lostMs`. */
  onLost(service: string, lostMs: number): void;
}

/** The measurements of one start or trial. */
interface Attempt {
  /** The number of stalled attempts in a row before the latest process started. */
  stalledBefore: number;
  sampledAtMs: number;
  /** The CPU times of the processes that wanted to run at the last sample. */
  cpuMsByPid: ReadonlyMap<number, number>;
  lostMs: number;
}

/** Measures the time that services lose to the machine while they start or are on trial. */
export class MachineStalls {
  readonly #attempts = new Map<string, Attempt>();
  /** The services whose last failure followed a stall, with the number of such attempts in a row. */
  readonly #stalled = new Map<string, number>();

  constructor(private readonly options: MachineStallsOptions) {}

  /** Measures until the service has no process that is starting or on trial. */
  watch(service: string): void {
    const stalledBefore = this.#stalled.get(service) ?? 0;
    const running = this.#attempts.get(service);
    if (running !== undefined) {
      running.stalledBefore = stalledBefore;
      return;
    }
    const attempt: Attempt = { stalledBefore, sampledAtMs: this.options.bootMs(), cpuMsByPid: new Map(), lostMs: 0 };
    this.#attempts.set(service, attempt);
    setTimeout(() => this.#sample(service, attempt), SAMPLE_MS).unref();
  }

  /** Decides whether the failure that has just occurred is the machine's. */
  onFailure(service: string): void {
    const attempt = this.#attempts.get(service);
    // After a sleep, the failure may be handled before the overdue sample.
    const hasStalled = attempt !== undefined && attempt.lostMs + this.#overdueMs(attempt) >= STALLED_MS;
    if (hasStalled) this.#stalled.set(service, attempt.stalledBefore + 1);
    else this.forget(service);
  }

  /** Whether the last failure of a service was the machine's. */
  isExcused(service: string): boolean {
    return (this.#stalled.get(service) ?? Infinity) <= EXCUSED_ATTEMPTS_MAX;
  }

  /** Forgets the failures of a service. */
  forget(service: string): void {
    this.#stalled.delete(service);
  }

  #overdueMs({ sampledAtMs }: Attempt): number {
    return Math.max(0, this.options.bootMs() - sampledAtMs - SAMPLE_MS);
  }

  #sample(service: string, attempt: Attempt): void {
    const { bootMs, pidsOf, isWorking, treeCpuMs, onLost } = this.options;
    const pids = pidsOf(service);
    if (pids.length === 0) return void this.#attempts.delete(service);
    const cpuMsByPid = new Map(pids.filter(isWorking).map((pid) => [pid, treeCpuMs(pid)]));
    // Only a process that wanted to run at both samples counts. Any other may have just started or woken.
    const shares = [...cpuMsByPid].flatMap(([pid, cpuMs]) => {
      const beforeMs = attempt.cpuMsByPid.get(pid);
      return beforeMs === undefined || cpuMs < beforeMs ? [] : (cpuMs - beforeMs) / SAMPLE_MS;
    });
    const share = Math.min(SLOW_SHARE, ...shares);
    const overdueMs = this.#overdueMs(attempt);
    const stalledMs = overdueMs + (share < STALLED_SHARE ? SAMPLE_MS : -RECOVERY_SHARE * SAMPLE_MS);
    attempt.lostMs = Math.min(Math.max(0, attempt.lostMs + stalledMs), LOST_MS_MAX);
    attempt.sampledAtMs = bootMs();
    attempt.cpuMsByPid = cpuMsByPid;
    setTimeout(() => this.#sample(service, attempt), SAMPLE_MS).unref();
    const lostMs = overdueMs + (1 - share / SLOW_SHARE) * SAMPLE_MS;
    if (lostMs > 0) onLost(service, lostMs);
  }
}
