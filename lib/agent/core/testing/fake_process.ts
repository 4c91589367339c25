import type { CallCounts } from "../error_rate.ts";
import { SECOND } from "../../../base/mod.ts";
import type { Random, Timeline } from "../../../base/sim/mod.ts";
import type { ExitStatus, InstanceId } from "../effect.ts";
import type { LoadReport } from "../status_view_types.ts";

/** How badly the world behaves. */
export interface World {
  /** Whether anything goes wrong that has not been decided yet. */
  isDisturbed: boolean;
  readonly time: Timeline;
  readonly chance: Random;
  /** Every start of this release fails. */
  isBroken(release: number): boolean;
  /** The calls of this release fail. */
  isErring(release: number): boolean;
  /** Callers keep this service busy. */
  isBusy(service: string): boolean;
  /** The process takes what only one of its service can have. Returns the other process that has it, if any. */
  take(process: FakeProcess): FakeProcess | undefined;
}

/** What a process tells the agent; nobody may listen. */
export interface Listener {
  onHeld(process: FakeProcess): void;
  onServing(process: FakeProcess): void;
  onBeat(process: FakeProcess): void;
  onEnd(process: FakeProcess, status: ExitStatus): void;
}

const HEARTBEAT_MS = 5 * SECOND;
/** A process that is held asks again after this, in case that the agent which it asked is gone. */
const ASK_MS = 1 * SECOND;
/** What a service opens some time after it came up, it opens within this time. */
export const LATE_MS_MAX = 3_000;

/** A worker as the agent sees it from outside: it starts, beats, drains, or does none of that. */
export class FakeProcess {
  state: "held" | "loading" | "serving" | "hung" | "draining" | "dead";
  /** The agent has heard that it serves. */
  isKnown = false;
  /** Under which agent it began to drain. */
  drainedBy: number | undefined;
  /** It got ready to run the service's code before it could. */
  wasHeld = false;
  /** It runs the service's code. */
  isRunning = false;
  /** It was told to end, or is being killed. */
  isEnding = false;
  /** Whether it is up, and has not opened what it needs yet. */
  opensLate = false;
  #calls = 0;
  #errors = 0;
  readonly #ignoresDrain: boolean;

  constructor(
    readonly id: InstanceId,
    readonly pid: number,
    readonly release: number,
    /** Of the agent that started it. */
    readonly agent: number,
    isHeld: boolean,
    private readonly world: World,
    private readonly listener: Listener,
  ) {
    const { chance, time, isDisturbed } = world;
    this.#ignoresDrain = isDisturbed && chance.withProbability(0.1);
    this.state = isHeld ? "held" : "loading";
    if (isHeld) time.after(chance.integer(5, 200), () => this.#ask());
    else this.#load();
  }

  /** The agent lets it run the service's code. */
  proceed(): void {
    if (this.state !== "held") return;
    this.state = "loading";
    this.#load();
  }

  #ask(): void {
    if (this.state !== "held") return;
    this.wasHeld = true;
    this.listener.onHeld(this);
    this.world.time.after(ASK_MS, () => this.#ask());
  }

  #load(): void {
    this.isRunning = true;
    const { chance, time, isDisturbed } = this.world;
    const isSlow = isDisturbed && chance.withProbability(0.1);
    const loadMs = chance.integer(5, isSlow ? 25_000 : 500);
    if (this.world.isBroken(this.release)) {
      const isSilent = chance.withProbability(0.2);
      if (!isSilent) time.after(loadMs, () => this.end({ code: 1, signal: null }));
      return;
    }
    if (isDisturbed && chance.withProbability(0.05)) return; // never registers
    if (isDisturbed && chance.withProbability(0.1)) time.after(loadMs, () => this.#disturb(() => this.#crash()));
    time.after(loadMs, () => this.#serve());
  }

  get isAlive(): boolean {
    return this.state !== "dead";
  }

  /** Whether it answers calls, as far as the agent is to blame. */
  get answers(): boolean {
    return this.state === "serving";
  }

  /** What it has answered since it started. */
  get counts(): CallCounts {
    return { calls: this.#calls, errors: this.#errors };
  }

  load(): LoadReport {
    const { chance } = this.world;
    const lag = this.world.isDisturbed && chance.withProbability(0.05) ? 3 * SECOND : 1;
    return { inFlight: 0, ...this.counts, eventLoopLagMs: lag };
  }

  /** SIGTERM. */
  drain(agent: number): void {
    if (!this.isAlive) return;
    this.isEnding = true;
    this.drainedBy ??= agent;
    if (this.state === "hung" || (this.#ignoresDrain && this.state !== "held")) {
      if (this.state === "serving" || this.state === "loading") this.state = "draining";
      return;
    }
    this.state = "draining";
    this.world.time.after(this.world.chance.integer(1, 2_000), () => this.end({ code: 0, signal: null }));
  }

  /** SIGKILL; sometimes the kernel takes its time. */
  kill(): void {
    this.isEnding = true;
    const { chance, time, isDisturbed } = this.world;
    const delayMs = isDisturbed && chance.withProbability(0.05) ? 8 * SECOND : 1;
    time.after(delayMs, () => this.end({ code: null, signal: "SIGKILL" }));
  }

  end(status: ExitStatus): void {
    if (!this.isAlive) return;
    this.state = "dead";
    this.listener.onEnd(this, status);
  }

  #serve(): void {
    if (this.state !== "loading") return;
    const isLate = this.world.chance.withProbability(0.3);
    if (!isLate && !this.#open()) return;
    this.opensLate = isLate;
    if (isLate) this.world.time.after(this.world.chance.integer(1, LATE_MS_MAX), () => this.isAlive && this.#open());
    this.state = "serving";
    this.listener.onServing(this);
    this.world.time.after(HEARTBEAT_MS, () => this.#beat());
    if (this.world.chance.withProbability(0.15)) {
      const fault = this.world.chance.withProbability(0.6) ? () => this.#crash() : () => this.#hang();
      this.world.time.after(this.world.chance.integer(1, 60_000), () => this.#disturb(fault));
    }
  }

  /** Opens what it needs, or ends. */
  #open(): boolean {
    this.opensLate = false;
    const owner = this.world.take(this);
    if (owner === undefined) return true;
    this.end({ code: 1, signal: null, conflict: { owner: owner.id.number, reason: "another one has it" } });
    return false;
  }

  #beat(): void {
    if (this.state === "dead" || this.state === "hung") return;
    if (this.world.isBusy(this.id.service)) {
      this.#calls += 7;
      if (this.world.isErring(this.release)) this.#errors += 5;
    }
    this.listener.onBeat(this);
    this.world.time.after(HEARTBEAT_MS + this.world.chance.integer(0, 20), () => this.#beat());
  }

  #disturb(fault: () => void): void {
    if (this.world.isDisturbed) fault();
  }

  #crash(): void {
    this.end({ code: this.world.chance.integer(0, 2), signal: null });
  }

  #hang(): void {
    if (this.state === "serving") this.state = "hung";
  }
}
