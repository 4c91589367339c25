/**
 * Tells a stalled machine from a broken release. A machine that sleeps or has no processor time left trips any timer of a
 * start or a trial: Cell's own, a lease, and those in the service's code. So the agent measures the lost time once, and
 * judges each failure by it.
 */
import { SECOND } from "../../base/mod.ts";

/** Most starts are over before the first sample. */
const SAMPLE_MS = 1 * SECOND;
/** An instance starves if it wants to run and gets less than this share of a core. Its own busy loop gets more. */
const CPU_SHARE_MIN = 0.1;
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
  /** The number of excused attempts just before this one. */
  readonly excusedBefore: number;
  sampledAtMs: number;
  cpuMsByPid: ReadonlyMap<number, number>;
  lostMs: number;
}

/** Measures the time that services lose to the machine while they start or are on trial. */
export class MachineStalls {
  readonly #attempts = new Map<string, Attempt>();
  /** The services whose last failure was the machine's, with the number of such attempts in a row. */
  readonly #excused = new Map<string, number>();

  constructor(private readonly options: MachineStallsOptions) {}

  /** Measures until the service has no process that is starting or on trial. */
  watch(service: string): void {
    if (this.#attempts.has(service)) return;
    const excusedBefore = this.#excused.get(service) ?? 0;
    const attempt: Attempt = { excusedBefore, sampledAtMs: this.options.bootMs(), cpuMsByPid: new Map(), lostMs: 0 };
    this.#attempts.set(service, attempt);
    setTimeout(() => this.#sample(service, attempt), SAMPLE_MS).unref();
  }

  /** Decides whether the failure that has just occurred is the machine's. */
  onFailure(service: string): void {
    const attempt = this.#attempts.get(service);
    // After a sleep, the failure may be handled before the overdue sample.
    const hasStalled = attempt !== undefined && attempt.lostMs + this.#overdueMs(attempt) >= STALLED_MS;
    if (hasStalled && attempt.excusedBefore < EXCUSED_ATTEMPTS_MAX) {
      this.#excused.set(service, attempt.excusedBefore + 1);
    } else this.forget(service);
  }

  /** Whether the last failure of a service was the machine's. */
  isExcused(service: string): boolean {
    return this.#excused.has(service);
  }

  /** Forgets the failures of a service. */
  forget(service: string): void {
    this.#excused.delete(service);
  }

  #overdueMs({ sampledAtMs }: Attempt): number {
    return Math.max(0, this.options.bootMs() - sampledAtMs - SAMPLE_MS);
  }

  #sample(service: string, attempt: Attempt): void {
    const { bootMs, pidsOf, isWorking, treeCpuMs, onLost } = this.options;
    const cpuMsByPid = new Map(pidsOf(service).map((pid) => [pid, treeCpuMs(pid)]));
    if (cpuMsByPid.size === 0) return void this.#attempts.delete(service);
    const isStarved = cpuMsByPid.entries().some(([pid, cpuMs]) =>
      cpuMs - (attempt.cpuMsByPid.get(pid) ?? 0) < CPU_SHARE_MIN * SAMPLE_MS && isWorking(pid)
    );
    const lostMs = this.#overdueMs(attempt) + (isStarved ? SAMPLE_MS : -RECOVERY_SHARE * SAMPLE_MS);
    attempt.lostMs = Math.min(Math.max(0, attempt.lostMs + lostMs), LOST_MS_MAX);
    attempt.sampledAtMs = bootMs();
    attempt.cpuMsByPid = cpuMsByPid;
    setTimeout(() => this.#sample(service, attempt), SAMPLE_MS).unref();
    if (lostMs > 0) onLost(service, lostMs);
  }
}
