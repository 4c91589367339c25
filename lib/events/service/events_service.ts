import type {
  DeadLetter,
  DelayedEvent,
  DelayedStatus,
  EventParty,
  EventsApi,
  EventsStatus,
  HandlerStatus,
  OutgoingDelayedEvent,
  OutgoingEvent,
  Published,
  PublishOutcome,
  ScheduleStatus,
} from "../../service/agent_api/mod.ts";
import { CellError, mapConcurrent, Notifier, sum, toCellError } from "../../base/mod.ts";
import { parseInstanceId } from "../../host/home/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { type ServiceEvents, stagedEvent, unknownCodec } from "../../schema/mod.ts";
import { assertPublishable, handlerParts, jobsFor, LOCAL } from "../core/mod.ts";
import type { EventHub } from "./event_hub.ts";
import { type EventCluster, type Questions, requireAnswer } from "../peers/mod.ts";
import { StoredEventQueries, type StoreQuestion } from "./stored_event_queries.ts";
import { deadLetterOf } from "./stored_events_service.ts";
import { stageOfPeer } from "../../service/mod.ts";
import { callingPublisher, permittedJobs } from "./event_audience.ts";

/** The maximum number of members that are queried concurrently. */
const ASKED_AT_ONCE = 16;
/** Events of one millisecond get times this far apart, so that their dead letters can be put in order. */
const ORDER_STEP_MS = 1 / 2048;
const ANY_VALUE = unknownCodec("event");

/** Implements the agent's RPC methods for events. */
export class EventsService implements EventsApi {
  /** The queries on this node's stored events, which also serve requests from other agents. */
  readonly queries: StoredEventQueries;
  /**
   * The first exchange of event handler declarations with the other nodes on the current network. Events published
   * meanwhile all wait for this one promise, so that they keep their order.
   */
  #informed: { readonly link: unknown; readonly done: Promise<void> } | undefined;
  #publishedAtMs = 0;

  constructor(private readonly hub: EventHub, private readonly cluster: EventCluster) {
    this.queries = new StoredEventQueries(hub);
  }

  publishEvents(events: OutgoingEvent[]): Promise<PublishOutcome[]> {
    return Promise.all(
      inCallerStage(events).map(({ event, id, payload }) =>
        this.publishEvent(event, id, payload).then(
          ({ handlers }) => ({ handlers, error: null }),
          ({ code, message, retryable }: CellError) => ({ handlers: [], error: { code, message, retryable } }),
        )
      ),
    );
  }

  async publishEvent(event: string, id: string, payload: Uint8Array): Promise<Published> {
    try {
      assertPublishable(event, id, payload);
      const { name: publisher } = callingPublisher();
      await this.#inform();
      let value: { readonly decoded: unknown } | undefined;
      const valueOf = () => (value ??= { decoded: ANY_VALUE.decode(payload, 0, payload.length) }).decoded;
      const { registry } = this.hub.syncer;
      const jobs = permittedJobs(registry, publisher, jobsFor(registry, event, valueOf));
      if (jobs.length > 0) {
        this.hub.store.assertRoomForDead();
        const publishedAtMs = this.#nextPublishedAtMs();
        await this.hub.add({ id, publishedAtMs, payload, jobs, isRevived: false, publisher });
      }
      return { id, handlers: jobs.map(({ handler }) => handlerParts(handler).handler) };
    } catch (thrown) {
      const { code, message, retryable } = toCellError(thrown);
      throw new CellError(code, `publishing ${event.slice(0, 128)}: ${message}`, { retryable });
    }
  }

  async queuedHandlers(ids: string[]): Promise<string[][]> {
    // An earlier call of `publishEvents` waits for the same promise, and so goes on first.
    await this.#inform();
    return ids.map((id) => this.hub.core.tracker.queuedHandlers(id).map((handler) => handlerParts(handler).handler));
  }

  async delayEvents(events: OutgoingDelayedEvent[]): Promise<PublishOutcome[]> {
    const { name, realm } = callingPublisher();
    await this.#inform();
    // An event replaces the one with its key, which must not be that of another realm.
    const own = events.map((one) =>
      realm === undefined || one.key === null ? one : { ...one, key: `${realm}:${one.key}` }
    );
    return await this.hub.delayed.publish(inCallerStage(own), name);
  }

  async delayedStatus(): Promise<DelayedStatus[]> {
    const counts = (await this.#askAll("delayedCounts", null)).answers.flatMap(({ answer }) => answer);
    counts.sort((a, b) => a.nextAtMs - b.nextAtMs);
    return [...Map.groupBy(counts, ({ event }) => event)].map(([event, some]) => (
      { event, count: some.reduce((total, { count }) => total + count, 0), nextAt: new Date(some[0]!.nextAtMs) }
    ));
  }

  async delayedEvents(event?: string): Promise<{ events: DelayedEvent[]; silent: string[] }> {
    const { answers, silent } = await this.#askAll("delayed", event ?? null);
    const events = answers.flatMap(({ node, answer }) =>
      answer.map(({ id, event, key, dueAtMs }) => ({ id, event, key, node, dueAt: new Date(dueAtMs) }))
    );
    return { events: events.sort((a, b) => a.dueAt.getTime() - b.dueAt.getTime()), silent };
  }

  async schedules(): Promise<ScheduleStatus[]> {
    await this.#inform();
    return await this.hub.schedules.statuses();
  }

  async runSchedule(handler: string): Promise<string> {
    await this.#inform();
    return await this.hub.schedules.runNow(handler);
  }

  async droppedEvents(): Promise<string[]> {
    return await this.hub.store.delayed("dropped") ?? [];
  }

  async waitingEvents(ids: string[]): Promise<string[]> {
    const isWaiting = (id: string): boolean => this.hub.core.tracker.has(id) || this.hub.bundled.has(id);
    // Ask again after the database query, because a delayed event may have become due and moved into the core meanwhile.
    const delayed = new Set(await this.hub.store.delayed("among", ids.filter((id) => !isWaiting(id))));
    return ids.filter((id) => delayed.has(id) || isWaiting(id));
  }

  async eventParties(event?: string): Promise<EventParty[]> {
    await this.#inform();
    return this.hub.syncer.registry.declarations.flatMap(({ node, parties }) =>
      parties.filter((party) => event === undefined || isAbout(this.hub.syncer.eventsOf(party), event))
        .map(({ service, events }) => ({ service, node: this.#nameOf(node), events }))
    );
  }

  async *offerEvents(service: string, instance: string, events: string): AsyncGenerator<boolean, void, void> {
    const { signal, caller: { pid } } = currentCall()!;
    if (pid === undefined || parseInstanceId(instance)?.service !== service) {
      throw new CellError(
        "INVALID_ARGUMENT",
        `offering events: ${instance.slice(0, 128)} is no instance of ${service.slice(0, 128)} on this node`,
      );
    }
    const takeBack = this.hub.offer(service, { name: instance, pid }, events);
    try {
      await this.hub.syncer.spread();
      yield true;
      await new Notifier().after(0, signal);
    } finally {
      takeBack();
    }
  }

  async eventsStatus(): Promise<EventsStatus> {
    await this.#inform();
    const { answers, silent } = await this.#askAll("counts", null);
    const rows = new Map<string, HandlerStatus>();
    const rowOf = (id: string): HandlerStatus =>
      rows.getOrInsert(id, { ...handlerParts(id), waiting: 0, running: 0, oldestMs: null, dead: 0 });
    for (const { id } of this.hub.syncer.registry.handlers()) rowOf(id);
    for (const { handler, waiting, running, oldestMs, dead } of answers.flatMap(({ answer }) => answer)) {
      if (waiting + running + dead === 0) continue;
      const row = rowOf(handler);
      row.waiting += waiting;
      row.running += running;
      row.dead += dead;
      if (oldestMs !== null) row.oldestMs = Math.max(oldestMs, row.oldestMs ?? 0);
    }
    return { handlers: [...rows.keys()].sort().map(rowOf), silent };
  }

  async deadLetters(id?: string): Promise<DeadLetter[]> {
    const { answers } = await this.#askAll("dead", id ?? null);
    return answers.flatMap(({ node, answer }) => answer.map((row) => deadLetterOf(row, node)).reverse()).sort((a, b) =>
      a.diedAt.getTime() - b.diedAt.getTime()
    );
  }

  async retryEvent(id: string): Promise<string[]> {
    await this.#inform();
    const handlers = (await this.#askAll("dead", id)).answers.flatMap(({ answer }) => answer.map((one) => one.handler));
    if (handlers.length > 0 && !handlers.some((handler) => this.hub.syncer.registry.handler(handler))) {
      const { event, handler } = handlerParts(handlers[0]!);
      throw new CellError(
        "FAILED_PRECONDITION",
        `retrying ${id}: ${handler} was removed, or no longer handles ${event}. Deploy a handler of that name first, ` +
          `or publish the value again: cell events dead ${id} shows it`,
      );
    }
    return await this.#change("retry", id);
  }

  dropEvent(id: string): Promise<string[]> {
    return this.#change("drop", id);
  }

  async purgeEvents(services: string[], delayed: string[]): Promise<{ count: number; silent: string[] }> {
    const { answers, silent } = await this.#askAll("purge", { services, delayed });
    return { count: sum(answers.map(({ answer }) => answer)), silent };
  }

  #nextPublishedAtMs(): number {
    const nowMs = Date.now();
    return this.#publishedAtMs = Math.floor(this.#publishedAtMs) === nowMs
      ? this.#publishedAtMs + ORDER_STEP_MS
      : nowMs;
  }

  #inform(): Promise<void> {
    const { link } = this.hub.syncer;
    if (this.#informed === undefined || (link !== undefined && this.#informed.link !== link)) {
      const before = this.#informed?.done ?? Promise.resolve();
      this.#informed = { link, done: before.then(() => this.hub.syncer.spread()) };
    }
    return this.#informed.done;
  }

  async #change(question: "retry" | "drop", id: string): Promise<string[]> {
    const { answers, silent } = await this.#askAll(question, id);
    const handlers = answers.flatMap(({ answer }) => answer.map((handler) => handlerParts(handler).handler));
    if (handlers.length > 0) return handlers;
    const unknown = silent.length === 0
      ? ""
      : `, unless it is on ${silent.join(", ")}, which did not answer or refused`;
    throw new CellError(
      "NOT_FOUND",
      `there is no dead event ${id.slice(0, 64)}${unknown}: cell events dead lists them`,
    );
  }

  /** Asks this node and every live member. Throws the error of this node; other nodes that fail are `silent`. */
  async #askAll<Name extends StoreQuestion>(
    question: Name,
    argument: Questions[Name][0],
  ): Promise<{ answers: { node: string; answer: Questions[Name][1] }[]; silent: string[] }> {
    const { link } = this.hub.syncer;
    const answers = [{ node: this.cluster.name(), answer: await this.queries.ask(question, argument) }];
    if (link === undefined) return { answers, silent: [] };
    const silent = link.failedNames();
    await mapConcurrent(link.liveMembers(), ASKED_AT_ONCE, async ({ id }) => {
      try {
        const answer = await requireAnswer(link, id, question, argument);
        answers.push({ node: link.nameOf(id), answer });
      } catch {
        silent.push(link.nameOf(id));
      }
    });
    return { answers, silent: silent.sort() };
  }

  #nameOf(node: string): string {
    return node === LOCAL ? this.cluster.name() : this.hub.syncer.link?.nameOf(node) ?? node;
  }
}

/**
 * Qualifies the event names with the calling process's stage (a separate deployment of an application), if it has one.
 * So the events stay in that stage, even if the client library does not support stages.
 */
function inCallerStage<Event extends OutgoingEvent>(events: Event[]): Event[] {
  const stage = stageOfPeer(currentCall()?.peer)?.name;
  return stage === undefined ? events : events.map((one) => ({ ...one, event: stagedEvent(one.event, stage) }));
}

function isAbout({ handles, publishes }: ServiceEvents, event: string): boolean {
  return Object.hasOwn(publishes, event) || Object.values(handles).some(({ on }) => on === event);
}
