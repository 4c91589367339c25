import { SimulatedClock, type Skew } from "./simulated_clock.ts";
import type { Timeline } from "./virtual_timeline.ts";

/** A state machine and its driver, which a simulated machine runs. Times use the machine's own clock. */
export interface Program {
  /** The time at which to call `tick` next; Infinity for never. */
  readonly nextAtMs: number;
  tick(nowMs: number): void;
  /** Handles an incoming datagram. */
  receive(from: string, packet: Uint8Array, nowMs: number): void;
  /** Handles a request from a reliable stream. Returns the response, or undefined to refuse the request. */
  answer?(from: string, request: Uint8Array, nowMs: number): Uint8Array | undefined;
}

/**
 * The scope of a stall. "process" pauses everything, like CPU starvation or garbage collection. "messages" blocks only
 * sending and receiving, while timers fire on time (the experiment of the Lifeguard paper).
 */
export type StallKind = "process" | "messages";

/** The number of datagrams that a stalled machine buffers, like a socket. Further datagrams are dropped. */
export const INBOX_MAX = 512;

/** A machine that runs one program, by a clock of its own; it may stall, crash and start again. */
export class SimulatedMachine {
  readonly clock: SimulatedClock;
  /** The number of datagrams dropped because the inbox was full. */
  overflows = 0;
  #program: Program | undefined;
  #run = 0;
  #armedAt = Infinity;
  #stalledUntil = 0;
  #stallKind: StallKind = "process";
  #inbox: (() => void)[] = [];
  #inboxPackets = 0;
  #outbox: (() => void)[] = [];
  #isTicking = false;

  constructor(private readonly timeline: Timeline, readonly address: string, skew: Skew = {}) {
    this.clock = new SimulatedClock(timeline, skew);
  }

  get isUp(): boolean {
    return this.#program !== undefined;
  }

  /** A counter of starts and crashes. A delayed callback compares it to detect a restart. */
  get run(): number {
    return this.#run;
  }

  get isStalled(): boolean {
    return this.timeline.now < this.#stalledUntil;
  }

  /** Starts a program, in place of the one that ran. */
  start(program: Program): void {
    this.crash();
    this.#program = program;
    this.arm();
  }

  /** Simulates a power failure: no peer is notified, and queued messages are lost. */
  crash(): void {
    this.#run++;
    this.#program = undefined;
    this.#armedAt = Infinity;
    this.#stalledUntil = 0;
    this.#inbox = [];
    this.#inboxPackets = 0;
    this.#outbox = [];
  }

  /** Pauses the machine, or only its messages, for `durationMs`. */
  stall(durationMs: number, kind: StallKind = "process"): void {
    if (!this.isUp) return;
    this.#stalledUntil = Math.max(this.#stalledUntil, this.timeline.now + durationMs);
    this.#stallKind = kind;
    this.#later(this.#stalledUntil - this.timeline.now, () => this.#resume());
  }

  /** Runs the send operation `act` now, or after the current stall. */
  send(act: () => void): void {
    if (this.isStalled) this.#outbox.push(act);
    else act();
  }

  /**
   * Calls `act` with the program and the machine's time. A stall delays the call, and a crash during the stall cancels
   * it.
   */
  handle(act: (program: Program, nowMs: number) => void): void {
    const program = this.#program;
    if (program === undefined) return;
    if (this.isStalled) {
      this.#inbox.push(() => this.#act(act));
      return;
    }
    this.#act(act);
  }

  /** Passes an incoming datagram to the program, or queues it during a stall. */
  deliver(from: string, packet: Uint8Array): void {
    if (!this.isUp) return;
    if (!this.isStalled) return this.#act((program, nowMs) => program.receive(from, packet, nowMs));
    if (this.#inboxPackets === INBOX_MAX) {
      this.overflows++;
      return;
    }
    this.#inboxPackets++;
    this.#inbox.push(() => this.#act((program, nowMs) => program.receive(from, packet, nowMs)));
  }

  /** Schedules the program's next tick. Call it after changing the program directly, and not through the machine. */
  arm(): void {
    const program = this.#program;
    if (program === undefined || this.#isTicking || program.nextAtMs === Infinity) return;
    const at = this.timeline.now + this.clock.untilMs(program.nextAtMs);
    if (at >= this.#armedAt) return;
    this.#armedAt = at;
    this.#later(at - this.timeline.now, () => {
      if (this.#armedAt !== at) return;
      this.#armedAt = Infinity;
      this.#tick();
    });
  }

  #tick(): void {
    const program = this.#program!;
    if (this.isStalled && this.#stallKind === "process") return;
    this.#isTicking = true;
    const { nowMs } = this.clock;
    if (program.nextAtMs <= nowMs) program.tick(nowMs);
    this.#isTicking = false;
    this.arm();
  }

  /** Resumes after a stall in the order of an event loop: timers first, then the queued messages. */
  #resume(): void {
    if (this.isStalled) return;
    const outbox = this.#outbox;
    this.#outbox = [];
    for (const act of outbox) act();
    this.#tick();
    const inbox = this.#inbox;
    this.#inbox = [];
    this.#inboxPackets = 0;
    for (const act of inbox) act();
  }

  #act(act: (program: Program, nowMs: number) => void): void {
    if (this.#program === undefined) return;
    act(this.#program, this.clock.nowMs);
    this.arm();
  }

  #later(delayMs: number, action: () => void): void {
    const run = this.#run;
    this.timeline.after(delayMs, () => run === this.#run && action());
  }
}
