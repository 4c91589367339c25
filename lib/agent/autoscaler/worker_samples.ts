import type { InstanceLoad, LoadSample, Sampling } from "../../service/agent_api/mod.ts";
import { type Sample, WARM_UP_MS } from "./core/mod.ts";

interface Worker {
  /** The sampling settings that the worker received at its last registration. */
  sampling: Sampling | undefined;
  release: number;
  idleMemoryBytes: number | undefined;
  last: LoadSample | undefined;
  /** Whether the worker has sent a sample since it registered. `beats` counts its heartbeats until then. */
  isSampling: boolean;
  beats: number;
}

/** The latest load samples of one service's workers, by pid. */
export class WorkerSamples {
  readonly #workers = new Map<number, Worker>();

  register(pid: number, worker: Omit<Worker, "last" | "isSampling" | "beats">): void {
    const { idleMemoryBytes } = this.#workers.get(pid) ?? worker;
    this.#workers.set(pid, { ...worker, idleMemoryBytes, last: undefined, isSampling: false, beats: 0 });
  }

  forget(pid: number): void {
    this.#workers.delete(pid);
  }

  get isEmpty(): boolean {
    return this.#workers.size === 0;
  }

  /** Whether a worker must register again to get new sampling settings. */
  isOutdated(pid: number, sampling: Sampling | undefined): boolean {
    return this.#workers.get(pid)?.sampling?.metric !== sampling?.metric;
  }

  /**
   * Records a worker's report and returns it as a sample. Returns undefined for an unknown worker or impossible values.
   */
  take(pid: number, report: LoadSample): Sample | undefined {
    const worker = this.#workers.get(pid);
    const { spanMs, cpu, inFlight, rps, memory, latencies } = report;
    const custom = typeof report.custom === "number" ? report.custom : undefined;
    const figures = [spanMs - 1, cpu, inFlight, rps, memory, custom ?? 0, ...latencies.flat()];
    if (worker === undefined || !figures.every((figure) => figure >= 0 && figure < Infinity)) return undefined;
    worker.last = report;
    worker.isSampling = true;
    return { ...report, custom };
  }

  /** Derives a sample from the heartbeat of a worker that has not been asked for samples yet. */
  standIn(pid: number, load: InstanceLoad, spanMs: number): Sample | undefined {
    const worker = this.#workers.get(pid);
    if (worker === undefined || worker.isSampling) return undefined;
    // Wait for the first sample of a worker that was asked for samples. A heartbeat lacks the custom metric, which
    // would then count as unknown.
    if (worker.sampling !== undefined && worker.beats++ * spanMs < WARM_UP_MS) return undefined;
    const { cpuShare: cpu, inFlight, callsPerSecond: rps, memoryBytes: memory } = load;
    const sample = this.take(pid, { spanMs, cpu, inFlight, rps, memory, custom: null, latencies: [] });
    worker.isSampling = false;
    return sample;
  }

  /** The cores and the memory that the workers use. */
  get usage(): { cpu: number; memory: number; count: number } {
    const reports = [...this.#workers.values()].flatMap(({ last }) => last ?? []);
    const sum = (figure: "cpu" | "memory") => reports.reduce((total, report) => total + report[figure], 0);
    return { cpu: sum("cpu"), memory: sum("memory"), count: reports.length };
  }

  /** The least memory that a fresh worker of a release has used. */
  idleMemoryBytes(release: number | undefined): number | undefined {
    const all = [...this.#workers.values()].flatMap((one) => one.release === release ? one.idleMemoryBytes ?? [] : []);
    return all.length === 0 ? undefined : Math.min(...all);
  }

  /** The reason why a worker has no value of the custom metric. */
  get metricFailure(): string | undefined {
    return [...this.#workers.values()].map(({ last }) => last?.custom).find((custom) => typeof custom === "string");
  }
}
