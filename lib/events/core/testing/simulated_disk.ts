import { CellError } from "../../../base/mod.ts";
import type { EventJournal, StoreChange, WaitingEvent } from "../mod.ts";

/** A dead letter in the simulation. */
export interface SimulatedLetter {
  readonly id: string;
  readonly handler: string;
  readonly attempts: number;
  readonly code: string;
}

/** The disk of one node. It outlives the node's agents; the writes that an agent has not finished do not. */
export class SimulatedDisk {
  readonly events = new Map<number, WaitingEvent>();
  readonly dead: SimulatedLetter[] = [];
  isFull = false;

  /** `later` runs an action after the time of a write, unless the agent has crashed. `step` returns false if it crashes now. */
  journal(later: (action: () => void) => void, step: () => boolean): EventJournal {
    let queue: { change: StoreChange; then: ((error?: CellError) => void) | undefined }[] = [];
    let isWriting = false;
    const flush = (): void => {
      if (isWriting || queue.length === 0) return;
      isWriting = true;
      const batch = queue.splice(0);
      later(() => {
        const error = this.isFull ? new CellError("RESOURCE_EXHAUSTED", "the disk is full") : undefined;
        if (!step()) return;
        if (error === undefined) batch.forEach(({ change }) => this.#apply(change));
        else queue = [...batch.filter(({ change }) => change.kind !== "add"), ...queue];
        if (!step()) return;
        isWriting = false;
        for (const { change, then } of batch) if (error === undefined || change.kind === "add") then?.(error);
        flush();
      });
    };
    return {
      write: (change, then) => (queue.push({ change, then }), flush()),
      flushSoon: () => {},
      payloadOf: () => new Uint8Array(),
    };
  }

  #apply(change: StoreChange): void {
    if (change.kind === "add") return void this.events.set(change.event.sequence, change.event);
    const event = this.events.get(change.sequence);
    if (event === undefined) return;
    const jobs = event.jobs.flatMap((job) => {
      if (job.handler !== change.handler) return [job];
      if (change.kind === "dead") this.dead.push({ ...change, id: event.id });
      return change.kind === "retry" ? [{ ...job, ...change }] : [];
    });
    if (jobs.length === 0) this.events.delete(change.sequence);
    else this.events.set(change.sequence, { ...event, jobs });
  }
}
