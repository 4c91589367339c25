import { CellError, didYouMean, toCellError } from "../../base/mod.ts";
import { DEFAULT_TIMEOUT_MS } from "../../rpc/mod.ts";
import { CRON_EVENT, cronProblem, eventKey, keyRuleOf, nextOccurrenceMs, RETRIES } from "../../schema/mod.ts";
import type { ScheduleStatus } from "../../service/agent_api/mod.ts";
import { newEventId } from "../../service/mod.ts";
import { type Delivery, handlerParts, type KnownHandler, LOCAL, type NewEvent, type Outcome } from "../core/mod.ts";
import {
  type EventCluster,
  type HandlerSyncer,
  type Questions,
  type RecordCopy,
  SCHEDULE_TIME_MS_MAX,
} from "../peers/mod.ts";
import { DROPPED, type OpenRun, type Schedule, type ScheduleView } from "../schedule_core/mod.ts";
import type { EventStore } from "../storage/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { runError, ScheduleDriver } from "./schedule_driver.ts";
import { ScheduleFile } from "./schedule_file.ts";
import { scheduleStatus } from "./schedule_status.ts";
import { hasValidVersion, SharedRecords } from "./shared_records.ts";

/** The payload of a scheduled run's event: MessagePack's nil, because a scheduled method takes no argument. */
const NO_VALUE = Uint8Array.of(0xc0);

/** The dependencies of `Scheduler`. */
export interface SchedulerPorts {
  /** This node's id. */
  readonly self: string;
  /** The path of the `ScheduleFile`. */
  readonly path: string;
  /** Whether no schedule may run. */
  readonly isOff?: boolean;
  readonly cluster: EventCluster;
  readonly syncer: HandlerSyncer;
  readonly store: EventStore;
  /** Whether this node still has to deliver an event. */
  has(id: string): boolean;
  /** Returns the process id of a connected local instance. */
  pidOf(instance: string): number | undefined;
  add(event: NewEvent): Promise<void>;
  log(line: string): void;
}

/** Runs this node's part of the cluster's schedules. Without schedules it has no timer and makes no requests. */
export class Scheduler {
  readonly #startedMs = performance.now();
  readonly #file: ScheduleFile;
  readonly #records: SharedRecords;
  /** The driver of each schedule, by handler id. */
  readonly #drivers = new Map<string, ScheduleDriver>();
  /**
   * A fingerprint of the event handler registry and the cluster's members at the last `refresh`, which does nothing
   * while they are unchanged.
   */
  #stamp = "";

  constructor(private readonly ports: SchedulerPorts) {
    this.#file = new ScheduleFile(ports.path, ports.log);
    this.#records = new SharedRecords(ports.self, ports.cluster, ports.syncer.registry, this.#file);
  }

  /**
   * Updates the `ScheduleDriver` objects to match the current schedules. Call it when the event handlers or the
   * cluster's members may have changed.
   */
  refresh(): void {
    const { registry, link } = this.ports.syncer;
    const handlers = this.ports.isOff ? [] : registry.handlersOf(CRON_EVENT);
    if (handlers.length + this.#drivers.size === 0) return;
    const stamp = `${registry.revision} ${link?.memberIds().size} ${link?.liveMembers().map(({ id }) => id)}`;
    if (stamp === this.#stamp) return;
    this.#stamp = stamp;
    const schedules = handlers.flatMap((handler) => scheduleOf(handler) ?? []);
    for (const [id, driver] of this.#drivers) {
      if (schedules.some(({ handler }) => handler === id)) continue;
      driver.close();
      this.#drivers.delete(id);
    }
    for (const schedule of schedules) this.#follow(schedule);
    if (schedules.length === 0) this.#records.close();
  }

  close(): void {
    for (const driver of this.#drivers.values()) driver.close();
    this.#records.close();
  }

  /**
   * Runs `call` for a delivery. If the event belongs to a schedule, it does so only if the schedule's record allows the
   * run.
   */
  deliver(delivery: Delivery, call: () => Promise<Outcome>): Promise<Outcome> {
    return this.#drivers.get(delivery.handler)?.deliver(delivery, this.ports.pidOf(delivery.instance), call) ?? call();
  }

  /**
   * Retries the dead letters of scheduled runs: adds each run to its schedule's record again, and stores its event.
   * Returns the events that belong to no schedule.
   */
  async revive(events: readonly NewEvent[]): Promise<NewEvent[]> {
    const others: NewEvent[] = [];
    for (const event of events) {
      const driver = this.#drivers.get(event.jobs[0]!.handler);
      if (driver === undefined) others.push(event);
      else await driver.open(event.id, event.publishedAtMs, () => this.ports.add(event));
    }
    return others;
  }

  /** Ends the run of an event that was dropped, which would otherwise be published again, and clears its warning. */
  onDropped(id: string): void {
    for (const driver of this.#drivers.values()) {
      const { runs = [], last } = driver.record ?? {};
      const run = [...runs, ...last?.error ? [last] : []].find((one) => one.id === id);
      if (run === undefined) continue;
      this.#file.addResult({ id, atMs: run.atMs, error: DROPPED });
      driver.reviewSoon();
    }
  }

  /**
   * Deletes the records of removed schedules, so that a later service of the same name does not catch up on missed
   * runs.
   */
  async forget(isMeant: (handler: string) => boolean): Promise<void> {
    for (const handler of this.#file.handlers().filter(isMeant)) {
      this.#drivers.get(handler)?.close();
      this.#drivers.delete(handler);
      await this.#records.delete(handler);
    }
    if (this.#drivers.size === 0) this.#records.close();
  }

  /** See `EventsApi.runSchedule`. */
  async runNow(name: string): Promise<string> {
    const names = [...this.#drivers.keys()].map((id) => handlerParts(id).handler);
    const meant = names.filter((one) => one === name || one.startsWith(`${name}.`));
    if (meant.length > 1) {
      throw new CellError("INVALID_ARGUMENT", `${name} has several schedules: name one of ${meant.join(", ")}`);
    }
    const driver = [...this.#drivers.values()][names.indexOf(meant[0] ?? "")];
    if (driver === undefined) {
      const advice = didYouMean(name, names) || " cell events lists them.";
      throw new CellError("NOT_FOUND", `there is no schedule ${name.slice(0, 200)}.${advice}`);
    }
    const run = { id: newEventId(), atMs: Date.now() };
    await driver.open(run.id, run.atMs, async () => void await this.#publish(driver.schedule.handler, run));
    return run.id;
  }

  /**
   * Returns the status of each schedule from its current record, or from this node's copy if the record cannot be read.
   */
  async statuses(): Promise<ScheduleStatus[]> {
    const errors = new Map<string, string>();
    await Promise.all(
      [...this.#drivers.keys()].map((id) =>
        this.#records.read(id).catch((error) => errors.set(id, toCellError(error).message))
      ),
    );
    return this.#handlers().map((handler) => {
      const { status } = this.#statusOf(handler);
      if (errors.has(handler.id)) {
        status.problems.push(`the schedule of ${status.handler} has to wait: ${errors.get(handler.id)}`);
      }
      return status;
    });
  }

  /** The failed and overdue schedules of this node's services. */
  findings(): KnownFinding[] {
    return this.#handlers().filter(({ nodes }) => nodes.includes(LOCAL))
      .flatMap((handler) => this.#statusOf(handler).findings);
  }

  /** Returns this node's copy of a record and its wall-clock time, as the reply to another node. */
  read(handler: string): Questions["readSchedule"][1] {
    return { copy: this.#file.copyOf(handler) ?? null, wallMs: Date.now() };
  }

  /**
   * Stores a record that another node has written. Returns false unless it is newer than this node's. Throws
   * INVALID_ARGUMENT.
   */
  offer(copy: RecordCopy): boolean {
    if (!this.#drivers.has(copy.handler) || !hasValidVersion(copy)) {
      throw new CellError("INVALID_ARGUMENT", "this node knows no such schedule, or the version is out of range");
    }
    if (this.ports.syncer.registry.handler(copy.handler)?.nodes.includes(LOCAL)) {
      this.#drivers.get(copy.handler)?.reviewSoon();
    }
    return this.#file.offer(copy);
  }

  #handlers(): KnownHandler[] {
    return this.ports.syncer.registry.handlersOf(CRON_EVENT).filter(({ id }) => this.#drivers.has(id));
  }

  #statusOf(handler: KnownHandler): ReturnType<typeof scheduleStatus> {
    const nameOf = (node: string): string => this.ports.syncer.link?.nameOf(node) ?? node;
    return scheduleStatus(handler, this.#drivers.get(handler.id)!, nameOf, Date.now());
  }

  #follow(schedule: Schedule): void {
    const { handler } = schedule;
    const driver = this.#drivers.get(handler) ?? new ScheduleDriver(schedule, this.#startedMs, {
      ...{ self: this.ports.self, records: this.#records, file: this.#file, log: this.ports.log },
      view: () => this.#viewOf(handler),
      retries: () => this.ports.syncer.registry.handler(handler)?.options.retries ?? RETRIES,
      publish: (run) => this.#publish(handler, run),
    });
    this.#drivers.set(handler, driver);
    driver.schedule = schedule;
    driver.reviewSoon();
  }

  #viewOf(handler: string): ScheduleView {
    const { self, cluster, syncer: { registry, link } } = this.ports;
    const live = new Set(link?.liveMembers().map(({ id }) => id));
    return {
      wallMs: Date.now(),
      steadyMs: performance.now(),
      hosts: (registry.handler(handler)?.nodes ?? []).flatMap((node) =>
        node === LOCAL ? self : live.has(node) ? node : []
      ),
      live: [self, ...live],
      isMember: (node) => link?.memberIds().has(node) ?? cluster.link() === "away",
    };
  }

  async #publish(handler: string, { id, atMs }: Pick<OpenRun, "id" | "atMs">): Promise<string | undefined> {
    const { store, syncer, has, add } = this.ports;
    const options = syncer.registry.handler(handler)?.options;
    if (options === undefined || has(id)) return undefined;
    const letter = (await store.dead(id)).find((one) => one.handler === handler);
    if (letter !== undefined) return runError(letter);
    const jobs = [{ handler, key: eventKey(options, null)!, keyRule: keyRuleOf(options) }];
    await add({ id, publishedAtMs: atMs, payload: NO_VALUE, jobs, isRevived: false });
    return undefined;
  }
}

/** Returns a handler's schedule. Undefined if the rule needs a newer version of Cell; the newer nodes then run it. */
export function scheduleOf(
  { id, sinceMs, variants, options: { cron = "", timeZone = "UTC" } }: KnownHandler,
): Schedule | undefined {
  if (cronProblem({ cron, timeZone }) !== undefined) return undefined;
  const timeoutMs = Math.max(...variants.map(({ options }) => options.timeoutMs ?? DEFAULT_TIMEOUT_MS));
  const next = (afterMs: number): number => nextOccurrenceMs({ cron, timeZone }, afterMs);
  return {
    handler: id,
    rule: `${cron} ${timeZone}`,
    next,
    sinceMs: Math.min(sinceMs, SCHEDULE_TIME_MS_MAX),
    timeoutMs,
  };
}
