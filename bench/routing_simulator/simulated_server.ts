import type { Distance } from "../../lib/rpc/routing/core/mod.ts";
import type { Timeline } from "../../lib/base/sim/mod.ts";

/** The cores that a server is allocated. Load is stated as a share of them. */
export const ALLOCATED_CORES = 6;
/** A call's weight in the latency that a server reports, as in `lib/rpc`. */
const LATENCY_WEIGHT = 1 / 16;

/** A call as a server sees it. */
export interface Job {
  /** The server's virtual time at which its work is done. */
  doneAt: number;
  arrivedAtMs: number;
  readonly workMs: number;
  onDone(isFailure: boolean): void;
}

/** One simulated instance. Its calls share its cores equally (processor sharing), and a call uses one core at most. */
export class SimulatedServer {
  /** "stalled" takes calls and says nothing; "failing" answers at once with an error; "gone" is not listed. */
  mode: "serving" | "stalled" | "failing" | "gone" = "serving";
  /** Changes with each restart: connections of before are lost. */
  startedAtMs = -Infinity;
  latencyMs = 0;
  /** How fast the machine is, beside what its neighbours and a cold start take. */
  power = 1;
  #cores: number = ALLOCATED_CORES;
  #speed = 1;
  /** Ordered by `doneAt`, the next one last. */
  #jobs: Job[] = [];
  /** Work that each call in flight has got since the beginning. */
  #virtualMs = 0;
  #advancedAtMs = 0;
  #plan = 0;

  constructor(readonly id: string, readonly zone: number, private readonly timeline: Timeline) {}

  get inFlight(): number {
    return this.#jobs.length;
  }

  /** The share of its cores that is in use. */
  get cpu(): number {
    return Math.min(1, this.#jobs.length / this.#cores);
  }

  distanceFrom(zone: number): Distance {
    return zone === this.zone ? 1 : 2;
  }

  /** Changes what the machine leaves to this server. */
  allow(cores: number, speed: number): void {
    this.change(() => {
      this.#cores = cores;
      this.#speed = speed;
    });
  }

  /** Changes anything that the pace of its calls depends on. */
  change(act: () => unknown): void {
    const { now } = this.timeline;
    this.#virtualMs += (now - this.#advancedAtMs) * this.#pace();
    this.#advancedAtMs = now;
    act();
    const plan = ++this.#plan;
    const next = this.#jobs.at(-1);
    if (next === undefined || this.mode === "stalled") return;
    const leftMs = Math.max(0, next.doneAt - this.#virtualMs) / this.#pace();
    this.timeline.after(leftMs, () => plan === this.#plan && this.#finish());
  }

  take(job: Job): void {
    if (this.mode === "failing") return job.onDone(true);
    this.change(() => {
      job.arrivedAtMs = this.timeline.now;
      job.doneAt = this.#virtualMs + job.workMs;
      this.#jobs.splice(this.#jobs.findLastIndex(({ doneAt }) => doneAt > job.doneAt) + 1, 0, job);
    });
  }

  /** The caller has given up. */
  cancel(job: Job): void {
    const index = this.#jobs.indexOf(job);
    if (index === -1) return;
    this.change(() => this.#jobs.splice(index, 1));
    this.#record(job);
  }

  #finish(): void {
    const job = this.#jobs.at(-1)!;
    this.change(() => this.#jobs.pop());
    this.#record(job);
    job.onDone(false);
  }

  #record({ arrivedAtMs }: Job): void {
    const tookMs = this.timeline.now - arrivedAtMs;
    this.latencyMs += (tookMs - this.latencyMs) * (this.latencyMs === 0 ? 1 : LATENCY_WEIGHT);
  }

  #pace(): number {
    if (this.mode === "stalled") return 0;
    return this.power * this.#speed * Math.min(1, this.#cores / Math.max(1, this.#jobs.length));
  }
}
