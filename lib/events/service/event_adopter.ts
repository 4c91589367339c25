import { CellError } from "../../base/mod.ts";
import { WAITING_EVENTS_MAX } from "../core/mod.ts";
import type { Questions } from "../peers/mod.ts";
import type { DeadRow, DelayedRow } from "../storage/mod.ts";
import type { EventHub } from "./event_hub.ts";

/**
 * The number of received pages of events whose ids are remembered, to detect a resent page. A sender resends only its
 * last page.
 */
const PAGE_IDS_MAX = 1024;

/** Receives and stores the events that another node's `EventHandOver` sends, page by page. */
export class EventAdopter {
  /** By id, oldest first: the pages that are stored, or being stored. */
  readonly #pages = new Map<string, Promise<void>>();

  constructor(private readonly hub: EventHub) {}

  /**
   * Stores a page of events. A resent page is ignored, even if its events are already done. Throws RESOURCE_EXHAUSTED
   * and FAILED_PRECONDITION.
   */
  adopt(page: Questions["adopt"][0]): Promise<void> {
    const { id } = page;
    if (id === null) return this.#store(page);
    const storing = this.#pages.get(id) ?? this.#store(page).catch((error) => {
      this.#pages.delete(id);
      throw error;
    });
    this.#pages.set(id, storing);
    if (this.#pages.size > PAGE_IDS_MAX) this.#pages.delete(this.#pages.keys().next().value!);
    return storing;
  }

  /** Stores a page's jobs, except those that this node already has. */
  async #store({ events, remaining }: Questions["adopt"][0]): Promise<void> {
    const { waiting } = await this.hub.store.totals();
    this.#assertReceiving();
    if (waiting + remaining > WAITING_EVENTS_MAX) {
      throw new CellError("RESOURCE_EXHAUSTED", `${waiting} events wait there, and a node keeps ${WAITING_EVENTS_MAX}`);
    }
    this.hub.handOver.forgetSentPages();
    const ids = new Set(events.map(({ id }) => id));
    const known = Map.groupBy(this.hub.core.jobs().filter(({ event }) => ids.has(event.id)), ({ event }) => event.id);
    await this.hub.addAll(events.flatMap((event) => {
      const own = known.get(event.id) ?? [];
      const jobs = event.jobs.filter(({ handler }) => !own.some(({ backlog }) => backlog.handler === handler));
      // Mark an event whose id was already seen as revived, so that it is not dropped as a duplicate. A retried dead
      // letter has the same id as the event's jobs for other handlers.
      const isRevived = !ids.delete(event.id) || this.hub.core.tracker.has(event.id);
      return jobs.length === 0 ? [] : [{ ...event, jobs, isRevived, isAdopted: true }];
    }));
    // Flush before acknowledging: a job that was skipped as a duplicate may not be on disk yet.
    if (known.size > 0) await this.hub.store.flushed();
  }

  async adoptDelayed(rows: readonly DelayedRow[]): Promise<void> {
    this.#assertReceiving();
    const moved = rows.map((row) => ({ ...row, hasCopies: true, isNew: false }));
    const refused = await this.hub.store.delayed("put", moved) ?? [];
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
