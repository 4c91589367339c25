import { answerWithin, SECOND } from "../../base/mod.ts";
import { DEMANDS_MAX, LOCAL } from "../core/mod.ts";
import { type Questions, requireAnswer } from "../peers/mod.ts";
import type { HubParts } from "./hub_parts.ts";
import type { EventTotals } from "../../service/agent_api/mod.ts";

/**
 * The interval at which this node reports its event backlog to other nodes while events are being processed. It equals
 * the autoscaler's interval.
 */
const REPORT_MS = 2 * SECOND;
/** How long a node's reported number of waiting events counts for the autoscaler. */
const DEMAND_MS_MAX = 3 * REPORT_MS;
/**
 * The maximum number of members that are sent this node's changed event counts in one round. Members whose instances
 * have events waiting here get a report in addition.
 */
const TOLD_MAX = 8;
/** How long a stopping agent waits for its last backlog report to reach the other nodes. */
const CLOSE_MS_MAX = 1 * SECOND;

type Report = Questions["backlog"][0];

/**
 * Reports this node's backlog to the other nodes, and keeps their reports. The autoscaler on a handler's node uses the
 * demand. The totals show how many events an unreachable node holds.
 */
export class BacklogReporter {
  /** The latest report by node id, or `LOCAL`. */
  readonly #heard = new Map<string, Report & { readonly atMs: number }>();
  /** By node: the totals last sent to it, together with its agent's start time. */
  readonly #told = new Map<string, { readonly stamp: string; readonly atMs: number }>();
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(private readonly hub: HubParts) {}

  /** Schedules a report. Call it when this node's events or the members may have changed. */
  schedule(): void {
    if (this.#isClosed) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      void this.#report(TOLD_MAX);
    }, REPORT_MS).unref();
  }

  onReport(node: string, report: Report): void {
    this.#makeRoomFor(node, this.#heard);
    this.#heard.set(node, { ...report, atMs: performance.now() });
  }

  lastTotalsOf(node: string): EventTotals | undefined {
    return this.#heard.get(node)?.totals;
  }

  /** Returns the number of events on all nodes that wait for a free slot of this service on this node. */
  demandFor(service: string): number {
    return this.#heard.values().filter(({ atMs }) => performance.now() - atMs < DEMAND_MS_MAX)
      .flatMap(({ demand }) => demand).filter(({ handler }) =>
        this.hub.syncer.registry.handler(handler)?.service === service
      )
      .reduce((sum, { events }) => sum + events, 0);
  }

  /** Reports to all members immediately, before this node stops or leaves. */
  async flush(): Promise<void> {
    await answerWithin(this.hub.store.flushed().then(() => this.#report(Infinity)), CLOSE_MS_MAX);
  }

  async close(): Promise<void> {
    await this.flush();
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  /**
   * Deletes former members from `table` if `node` is about to be added. They are not deleted sooner, because `cell
   * members remove` reads their last report.
   */
  #makeRoomFor(node: string, table: Map<string, unknown>): void {
    const members = table.has(node) ? undefined : this.hub.syncer.link?.memberIds();
    if (members === undefined) return;
    for (const id of table.keys()) if (id !== LOCAL && !members.has(id)) table.delete(id);
  }

  async #report(toldMax: number): Promise<void> {
    if (this.#isClosed) return;
    // The store itself logs read errors.
    const totals = await this.hub.store.totals().catch(() => undefined);
    if (totals === undefined) return;
    const { link } = this.hub.syncer;
    const demands = Map.groupBy(this.hub.core.demand(), ({ node }) => node);
    const reportFor = (node: string): Report => (
      {
        totals,
        demand: demands.get(node)?.slice(0, DEMANDS_MAX).map(({ handler, events }) => ({ handler, events })) ?? [],
      }
    );
    this.onReport(LOCAL, reportFor(LOCAL));
    // Send no reports if events are unused, because a report makes the receiving agent load the events module.
    const isUnused = this.#told.size + totals.waiting + totals.dead + this.hub.syncer.registry.handlers().length === 0;
    const outdated = (isUnused ? [] : link?.liveMembers() ?? [])
      .map(({ id, startedAtMs }) => ({ id, stamp: JSON.stringify([startedAtMs, totals]), last: this.#told.get(id) }))
      .filter(({ id, stamp, last }) => demands.has(id) || last?.stamp !== stamp)
      .sort((a, b) => (a.last?.atMs ?? 0) - (b.last?.atMs ?? 0));
    if (outdated.length > toldMax) this.schedule();
    await Promise.all(
      outdated.filter(({ id }, index) => index < toldMax || demands.has(id)).map(({ id, stamp }) => {
        this.#makeRoomFor(id, this.#told);
        this.#told.set(id, { stamp, atMs: performance.now() });
        return requireAnswer(link, id, "backlog", reportFor(id)).catch(() => {
          this.#told.set(id, { stamp: "", atMs: performance.now() });
        });
      }),
    );
  }
}
