import type { EventCore, NewEvent } from "../core/mod.ts";
import type { HandlerSyncer } from "../peers/mod.ts";
import type { EventStore } from "../storage/mod.ts";

/** The parts of the `EventHub` that its helpers work on. */
export interface HubParts {
  readonly store: EventStore;
  readonly syncer: HandlerSyncer;
  /** The core's queries. Changes go through `tell`. */
  readonly core: Pick<EventCore, "counts" | "demand" | "jobs"> & {
    readonly tracker: Pick<EventCore["tracker"], "has" | "queuedHandlers">;
  };
  add(event: NewEvent): Promise<void>;
  addAll(events: readonly NewEvent[]): Promise<void>;
  tell(action: (core: EventCore) => void): void;
}
