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

/** The end of a hand-over. */
export interface HandOverResult {
  /** The name of the receiving node; null if there is none. */
  to: string | null;
  moved: EventTotals;
  /** Without a problem, their handlers run only on this node. */
  left: EventTotals;
  /** Why events have stayed that should have moved. */
  problem: string | null;
}

/** Some dead letters of one node, without payloads. */
export interface DeadLetterPage {
  letters: DeadLetter[];
  /** "NODE: reason", if letters of that node may be missing. */
  problem: string | null;
}

/** Some retried letters of one node. */
export interface RetriedPage {
  /** SERVICE.METHOD, once for each letter. */
  retried: string[];
  /** "NODE: reason", if letters of that node may have stayed dead. */
  problem: string | null;
}

/** The methods of the service `nucleus` that count, list, retry or move all events of a node. */
export interface StoredEventsApi {
  /** Of this node, or the member with this id. For one that does not answer it is the last report, or null without any. */
  eventTotals(node?: string): Promise<EventTotals | null>; // @remote @idempotent
  /** Moves this node's events and dead letters to another node, and then yields once. A cancel does not stop it. */
  handOverEvents(): AsyncGenerator<HandOverResult, void, void>; // @remote
  /** Answers at once, and does the same when the kept services have left this drained node. The agent repeats it after a failure. */
  handOverAfterDrain(): Promise<void>; // @remote @idempotent
  /** The dead letters of each node that this one manages. */
  allDeadLetters(): AsyncGenerator<DeadLetterPage, void, void>; // @remote
  /** Retries all dead letters of these handlers, given as SERVICE.METHOD, on each node in the order of publishing. */
  retryDeadLetters(handlers: string[]): AsyncGenerator<RetriedPage, void, void>; // @remote
}
