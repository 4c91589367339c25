/** The agent's methods for all stored events of a node at once: part of `AgentMethods`. */
import type { DeadLetter } from "./events_api.ts";

/** Numbers of events on one node. */
export interface EventTotals {
  /** Events that a handler has not finished. */
  waiting: number;
  /** Events that are not due yet. */
  delayed: number;
  dead: number;
}

/** The result of moving a node's events to another node. */
export interface HandOverResult {
  /** The name of the receiving node; null if there is none. */
  to: string | null;
  moved: EventTotals;
  /** The events that stayed. Unless `problem` is set, their handlers run only on this node. */
  left: EventTotals;
  /** The reason why some events could not be moved to the other node; null if there was no problem. */
  problem: string | null;
}

/** Some dead letters of one node, without payloads. */
export interface DeadLetterPage {
  letters: DeadLetter[];
  /** A message of the form "NODE: reason" if some dead letters of that node may be missing from the list. */
  problem: string | null;
}

/** One batch of dead letters that a node has queued for delivery again. */
export interface RetriedPage {
  /** The handler of each retried dead letter, as SERVICE.METHOD. */
  retried: string[];
  /** A message of the form "NODE: reason" if some dead letters of that node may not have been retried. */
  problem: string | null;
}

/** The methods of the service `nucleus` that count, list, retry or move all events of a node. */
export interface StoredEventsApi {
  /**
   * Counts the events of this node, or of the member with this id. For an unreachable member it returns the last
   * report, or null.
   */
  eventTotals(node?: string): Promise<EventTotals | null>; // @remote @idempotent
  /** Moves this node's events and dead letters to another node, and then yields once. A cancel does not stop it. */
  handOverEvents(): AsyncGenerator<HandOverResult, void, void>; // @remote
  /**
   * Returns at once, and runs `handOverEvents` when the services with placement have left this drained node. The agent
   * retries after a failure.
   */
  handOverAfterDrain(): Promise<void>; // @remote @idempotent
  /** The dead letters of each node that this one manages. */
  allDeadLetters(): AsyncGenerator<DeadLetterPage, void, void>; // @remote
  /** Retries all dead letters of these handlers, given as SERVICE.METHOD, on each node in the order of publishing. */
  retryDeadLetters(handlers: string[]): AsyncGenerator<RetriedPage, void, void>; // @remote
}
