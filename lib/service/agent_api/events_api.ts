/** The agent's methods for events: part of `AgentMethods`. An instance gets an event as a call of its handling method. */

/** The answer to a published event. */
export interface Published {
  id: string;
  /** The handlers that get it, as SERVICE.METHOD. The event is not stored if there is none. */
  handlers: string[];
}

/** An event on its way to the agent. */
export interface OutgoingEvent {
  event: string;
  /**
   * The event's id: 8 to 64 letters, digits, "-" or "_". The publisher chooses it, so that a retry creates no
   * duplicates.
   */
  id: string;
  /** MessagePack of at most 1 MiB. */
  payload: Uint8Array;
}

/** An event that is to be delivered later. */
export interface OutgoingDelayedEvent extends OutgoingEvent {
  /** When to deliver the event, in epoch milliseconds. */
  dueAtMs: number;
  /** If set, the event replaces the delayed event with the same name and key. */
  key: string | null;
  /**
   * Set if the publishing service also keeps the event in a journal within its replicated data. `isReplay` means that a
   * new worker is publishing it again from that journal.
   */
  journal?: { publishedAtMs: number; isReplay: boolean };
}

/** An event that is not due yet. */
export interface DelayedEvent {
  id: string;
  event: string;
  key: string | null;
  /** The name of the node that stores it. */
  node: string;
  dueAt: Date;
}

/** The delayed events of one name, summed over the nodes that answered. */
export interface DelayedStatus {
  event: string;
  count: number;
  nextAt: Date;
}

/** The agent's answer to one event of a batch. */
export interface PublishOutcome {
  /** The handlers that will get the event, as SERVICE.METHOD. */
  handlers: string[];
  /** Why the event was refused; null if it was accepted. */
  error: { code: string; message: string; retryable: boolean } | null;
}

/** The events of one release of a service, or of one process of `cell run`, on one node. */
export interface EventParty {
  service: string;
  /** The node's name. */
  node: string;
  /** `ServiceEvents` as JSON. */
  events: string;
}

/** One handler of one event, summed over the nodes that answered. */
export interface HandlerStatus {
  event: string;
  /** The handler, as SERVICE.METHOD. */
  handler: string;
  /** Stored events that no instance has now, including events that wait for a retry. */
  waiting: number;
  /** Events that were handed to an instance and have no outcome yet. */
  running: number;
  /** The age of the oldest waiting or running event; null without one. */
  oldestMs: number | null;
  dead: number;
}

/** A method or a program with `cron`. */
export interface ScheduleStatus {
  /** The handler, as SERVICE.METHOD. */
  handler: string;
  cron: string;
  timeZone: string;
  /** The time of the next run; in the past if it is overdue. */
  nextAt: Date;
  /** The run that ended last. Its error is null after a success. */
  last: { id: string; scheduledAt: Date; error: string | null } | null;
  /** Failed, overdue and lost runs, in words. */
  problems: string[];
}

/** The events of the cluster. */
export interface EventsStatus {
  /**
   * The handlers, sorted by event and name. A removed handler is listed while it has waiting events or dead letters.
   */
  handlers: HandlerStatus[];
  /** The names of members that did not answer: their events are not counted. */
  silent: string[];
}

/** An event that one handler gave up. */
export interface DeadLetter {
  id: string;
  event: string;
  /** The handler, as SERVICE.METHOD. */
  handler: string;
  /** The name of the node that stores it. */
  node: string;
  publishedAt: Date;
  diedAt: Date;
  attempts: number;
  /** The code and the message of the last error. */
  code: string;
  error: string;
  /** The event as MessagePack; null unless it was asked for by its id. */
  payload: Uint8Array | null;
}

/** The methods of the service `nucleus` that are about events. */
export interface EventsApi {
  /**
   * Stores events for their handlers, in this order, and resolves when they are on disk. Each is refused by itself: with
   * INVALID_ARGUMENT, or with a retryable RESOURCE_EXHAUSTED while 100,000 events or 1 GiB wait on this node.
   */
  publishEvents(events: OutgoingEvent[]): Promise<PublishOutcome[]>; // @remote @process @idempotent
  /**
   * Returns the handlers for which each event is queued, even if `publishEvents` is still writing it. The list is empty
   * for an unknown event, for one with an ordering key, and while the disk is failing.
   */
  queuedHandlers(ids: string[]): Promise<string[][]>; // @process @idempotent
  /** Like `publishEvents`, for events that wait until they are due. A node keeps a million of them, or 1 GiB. */
  delayEvents(events: OutgoingDelayedEvent[]): Promise<PublishOutcome[]>; // @remote @process @idempotent
  /**
   * Returns the ids of the last 1,000 delayed events that were dropped on this node, or that were replaced while their
   * publisher's replicated journal still had them.
   */
  droppedEvents(): Promise<string[]>; // @process @idempotent
  /** Counts the delayed events of each name, sorted by the next due time. */
  delayedStatus(): Promise<DelayedStatus[]>; // @remote @idempotent
  /** The next 1,000 delayed events of each node that this one manages: of one name, or of all. */
  delayedEvents(event?: string): Promise<{ events: DelayedEvent[]; silent: string[] }>; // @remote @idempotent
  /** Returns the `ids` that this node still has to deliver to a handler. Throws while its events cannot be read. */
  waitingEvents(ids: string[]): Promise<string[]>; // @process @idempotent
  /** The services of the cluster that handle or publish `event`, or any event. */
  eventParties(event?: string): Promise<EventParty[]>; // @remote @process @idempotent
  /**
   * Declares `events` (`ServiceEvents` as JSON) for a `cell run` process, which has no manifest, for as long as this
   * call lasts. Yields once the reachable nodes know of them.
   */
  offerEvents(service: string, instance: string, events: string): AsyncGenerator<boolean, void, void>; // @process @unsandboxed
  /** The schedules of the cluster, sorted by handler. */
  schedules(): Promise<ScheduleStatus[]>; // @remote @idempotent
  /** Adds a run of SERVICE.METHOD, or of the only schedule of SERVICE, and returns its id. Throws NOT_FOUND. */
  runSchedule(handler: string): Promise<string>; // @remote
  eventsStatus(): Promise<EventsStatus>; // @remote @idempotent
  /** The newest 1,000 dead letters of each node that this one manages, oldest first, or the letters of one event. */
  deadLetters(id?: string): Promise<DeadLetter[]>; // @remote @idempotent
  /** Gives a dead event to its handlers again, with fresh retries. Returns them as SERVICE.METHOD. Throws NOT_FOUND. */
  retryEvent(id: string): Promise<string[]>; // @remote
  /** Deletes an event's dead letters, or else its waiting jobs. Returns their handlers as SERVICE.METHOD. Throws NOT_FOUND. */
  dropEvent(id: string): Promise<string[]>; // @remote
  /** Deletes on all nodes the waiting events, dead letters and schedules of removed services, and the delayed events of these names. */
  purgeEvents(services: string[], delayed: string[]): Promise<{ count: number; silent: string[] }>; // @remote @idempotent
}
