import { CellError } from "../../base/mod.ts";
import { WAITING_EVENTS_MAX } from "../core/mod.ts";
import type { Questions } from "../peers/mod.ts";
import type { DeadRow, DelayedRow } from "../storage/mod.ts";
import type { EventHub } from "./event_hub.ts";

/** Stores the pages of another node's `EventHandOver`. A page that comes again adds no event that still waits. */
export class EventAdopter {
  constructor(private readonly hub: EventHub) {}

  /** Puts another node's events behind this node's. Throws RESOURCE_EXHAUSTED and FAILED_PRECONDITION. */
  async adopt({ events, remaining }: Questions["adopt"][0]): Promise<void> {
    const { waiting } = await this.hub.store.totals();
    this.#assertReceiving();
    if (waiting + remaining > WAITING_EVENTS_MAX) {
      throw new CellError("RESOURCE_EXHAUSTED", `${waiting} events wait there, and a node keeps ${WAITING_EVENTS_MAX}`);
    }
    const ids = new Set(events.map(({ id }) => id));
    const known = Map.groupBy(this.hub.core.jobs().filter(({ event }) => ids.has(event.id)), ({ event }) => event.id);
    await this.hub.addAll(events.flatMap((event) => {
      const own = known.get(event.id) ?? [];
      const jobs = event.jobs.filter(({ handler }) => !own.some(({ backlog }) => backlog.handler === handler));
      // A retried dead letter shares its id with the jobs of other handlers, and must not be taken for a repeat.
      const isRevived = !ids.delete(event.id) || this.hub.core.has(event.id);
      return jobs.length === 0 ? [] : [{ ...event, jobs, isRevived }];
    }));
    // A known job may not be on disk yet.
    if (known.size > 0) await this.hub.store.flushed();
  }

  async adoptDelayed(rows: readonly DelayedRow[]): Promise<void> {
    this.#assertReceiving();
    const refused = await this.hub.store.delayed("put", rows, true) ?? [];
    this.hub.delayed.begin();
    this.hub.reporter.schedule();
    if (refused.length > 0) throw new CellError("RESOURCE_EXHAUSTED", "it has no room for more delayed events");
  }

  async adoptDead(letters: readonly DeadRow[]): Promise<void> {
    this.#assertReceiving();
    await this.hub.store.putDead(letters);
  }

  #assertReceiving(): void {
    this.hub.store.assertHeadroom();
    if (this.hub.handOver.isRunning) throw new CellError("FAILED_PRECONDITION", "it is handing over its own events");
  }
}
