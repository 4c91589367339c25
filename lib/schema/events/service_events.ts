import { CellError, MINUTE, SECOND, stagedName } from "../../base/mod.ts";
import type { Definitions, Type } from "../types/mod.ts";

/** Matches a valid event name, which is a single word in a shell, a table or a log. */
export const EVENT_NAME = /^[A-Za-z][A-Za-z0-9._-]{0,127}$/;

/** The priorities of events, from the least to the most urgent. */
export const LEVELS = ["low", "medium", "high", "critical"] as const;
/** One of `LEVELS`. */
export type Level = (typeof LEVELS)[number];

/** Retries after the first attempt, for a handler that names no number. */
export const RETRIES = 5;

/**
 * Returns how long a handler may go on after its timeout before its instance is replaced: ten timeouts, from 10 s to
 * 5 minutes. A slow handler can finish in that time, and one that hangs blocks its key no longer.
 */
export function overtimeMs(timeoutMs: number): number {
  return Math.min(Math.max(10 * timeoutMs, 10 * SECOND), 5 * MINUTE);
}

/** The event that all scheduled methods handle. Only their schedules publish it, each for its own method. */
export const CRON_EVENT = "cell.cron";

/** How a method handles an event: its options in one spelling, with defaults filled in. Plain JSON. */
export interface Handling {
  /** The event's name. */
  on: string;
  /** The schedule of a handler of `CRON_EVENT`. */
  cron?: string;
  /** The schedule's time zone. UTC if absent. */
  timeZone?: string;
  /** The field whose value is the event's key; dots lead into nested objects. Absent: events have no key and no order. */
  shardBy?: string;
  /** Restricts the handler to events whose `shardBy` field, as text, is one of these values. */
  only?: string[];
  /**
   * Ascending bounds that divide a numeric `shardBy` field into ranges. Events in one range share a key. A bound
   * belongs to the range above it.
   */
  ranges?: number[];
  /** With "key", a failing event blocks the later events of its key. With "none", they overtake it. */
  order: "key" | "none";
  /** Cores and bytes that the instance's node must have free. */
  needs?: { cpu?: number; memoryBytes?: number };
  priority: Level;
  expectedMs?: number;
  timeoutMs?: number;
  /** The number of attempts after the first. */
  retries: number;
  /** The maximum number of concurrent runs. Unlimited if absent. */
  maxConcurrency?: number;
}

/** The type of an event, with the named types that it refers to. */
export interface EventType {
  type: Type;
  types: Definitions;
}

/** A method that handles an event. */
export interface EventHandler extends Handling {
  /**
   * The type of the handler's parameter. Absent if the handler has none, in which case it accepts the event with any
   * payload.
   */
  takes?: EventType;
}

/** The events of a service, as its source declares them and its manifest lists them. */
export interface ServiceEvents {
  /** The event handlers, by method name. */
  handles: { [method: string]: EventHandler };
  /** The types of the published events, by event name. */
  publishes: { [event: string]: EventType };
}

/** The events of a service whose manifest lists none. */
export const NO_EVENTS: ServiceEvents = { handles: {}, publishes: {} };

/**
 * Returns an event's name qualified with a stage (a separate deployment of an application). A schedule's event keeps
 * its name, since it reaches only one method. Throws INVALID_ARGUMENT.
 */
export function stagedEvent(event: string, stage: string | undefined): string {
  if (stage === undefined || event === CRON_EVENT || !EVENT_NAME.test(event)) return event;
  const name = stagedName(event, stage);
  if (EVENT_NAME.test(name)) return name;
  throw new CellError(
    "INVALID_ARGUMENT",
    `the event ${name} has more than 128 characters. Shorten its name or the stage's`,
  );
}
