import type { Gated } from "./method_concurrency_limiter.ts";

/** A call of a keyed method, as the queue of its key sees it. */
export interface QueuedCall extends Omit<Gated, "run"> {
  readonly isOver: boolean;
  /** The service that has made the call. */
  readonly namedCaller: string | undefined;
  /** See `Metadata.turns`. */
  turns: string | undefined;
  /** The server leaves it when the handler has ended, or will never run. */
  turn: { leave(): void } | undefined;
  onTurn(): void;
}
