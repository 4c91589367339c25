import { MINUTE } from "../../../base/mod.ts";
import { Authorship } from "./authorship.ts";
import { Downgrades } from "./downgrades.ts";
import type { NodeOffer, RecordBody, Signed } from "./fleet_records.ts";
import { type KeptReport, reportOf } from "./kept_report.ts";
import { RecordKeeper, REFRESH_MS, type StoredEntry } from "./record_keeper.ts";
import { type FleetWire, RecordSpreader } from "./record_spreader.ts";
import { type FleetMember, type RosterNode, rosterOf } from "./fleet_roster.ts";
import { type Plan, type PlanContext, planOf, wishesOf } from "./service_plan.ts";
import { isSameBody } from "./signed_record.ts";
import { Steward, type StewardOptions } from "./steward.ts";
import type { FleetKeys } from "./writer_book.ts";

/** One `tick` places services until it has scored this many nodes, which takes 1 to 2 ms. Each service counts as a few more. */
export const SCORES_PER_TICK = 1500;
const SCORES_PER_SERVICE = 50;
const SWEEP_MS = 10 * MINUTE;

/** The surroundings of a `FleetCore`. It does no I/O but through them. */
export interface FleetCoreOptions extends Omit<StewardOptions, "look"> {
  readonly keys: FleetKeys;
  readonly wire: FleetWire;
  /** The entries that `store` was given in earlier lives. */
  readonly stored: readonly StoredEntry[];
  /** This node's offer. Whether it is drained stays as it was. */
  readonly offer: Omit<NodeOffer, "kind" | "isDrained">;
  readonly members: readonly FleetMember[];
  /** Whether this node has joined a cluster. It listens before it acts then, as does a founder that knows of other nodes. */
  readonly hasJoined: boolean;
  /** Services that wait for the end of listening. */
  readonly heldBack: readonly string[];
  store(entry: StoredEntry): void;
  /** A record has come or gone. */
  onRecord(record: Signed): void;
  /** `nextAtMs` may be earlier than it was. */
  wake(): void;
  random(): number;
}

/** One node's part of the fleet: it keeps the records, spreads them, and makes this node what they say. */
export class FleetCore {
  readonly records: RecordKeeper;
  readonly spreader: RecordSpreader;
  readonly #stewards = new Map<string, Steward>();
  readonly #authorship: Authorship;
  readonly #downgrades = new Downgrades();
  readonly #extras = new Map<string, ReadonlyMap<string, number>>();
  /** Services to look at, the longest waiting first. */
  readonly #due = new Set<string>();
  readonly #startedAtMs: number;
  #members: readonly FleetMember[] = [];
  #roster: ReadonlyMap<string, RosterNode> | undefined;
  #isAllDue = true;
  #stewardsAtMs = Infinity;
  #sweepAtMs: number;

  constructor(private readonly options: FleetCoreOptions) {
    const { keys, wallMs, store } = options;
    this.#sweepAtMs = this.#startedAtMs = options.steadyMs();
    const onChange = (record: Signed, replaced?: Signed) => this.#onChange(record, replaced);
    const onWritten = (record: Signed) => this.spreader.tell(record);
    this.#authorship = new Authorship(keys.self);
    this.records = new RecordKeeper({ keys, wallMs, store, onChange, onWritten }, options.stored);
    const hasOthers = options.hasJoined ||
      this.records.table.group("node", "").some(({ writer }) => writer !== keys.self);
    this.spreader = new RecordSpreader({
      ...options,
      records: this.records,
      hasOthers,
      lookAt: (name) => this.lookNow(name),
    });
    for (const service of options.heldBack) this.#due.add(service);
    this.#members = options.members.filter(({ id }) => id === keys.self);
    this.#offer();
    this.setMembers(options.members);
  }

  /** When `tick` wants to be called, by the steady clock. */
  get nextAtMs(): number {
    const isDue = this.#isAllDue || this.#due.size > 0;
    const plansAtMs = this.spreader.isListening ? Infinity : isDue ? -Infinity : this.#stewardsAtMs;
    return Math.min(this.spreader.nextAtMs, this.#sweepAtMs, this.#downgrades.nextAtMs, plansAtMs);
  }

  /** All nodes, with this one. */
  get roster(): ReadonlyMap<string, RosterNode> {
    return this.#roster ??= rosterOf(this.#members, this.records, this.#startedAtMs, this.#downgrades.nodes);
  }

  get self(): RosterNode {
    return this.roster.get(this.options.keys.self)!;
  }

  /** The inputs of plans, as they are now. */
  get context(): PlanContext {
    return { records: this.records, roster: this.roster, sha256: this.options.sha256, nowMs: this.options.steadyMs() };
  }

  /** The names that have a code record, removed ones too. */
  names(): string[] {
    return [...this.records.table.subjects];
  }

  /** Undefined for a name without records. */
  plan(service: string): Plan | undefined {
    const wishes = wishesOf(service, this.records);
    const { context } = this;
    const silent = this.#stewards.get(service)?.watch.silentAt(context.nowMs);
    return wishes && planOf({ ...wishes, extras: this.#extras.get(service), silent }, context);
  }

  /** A plan in words. */
  report(plan: Plan): KeptReport {
    const { watch } = this.#stewardOf(plan.service);
    const { context } = this;
    watch.follow(plan, context.nowMs);
    return reportOf(plan, watch, context);
  }

  /** Tells all members, this node too, whenever one has changed. */
  setMembers(members: readonly FleetMember[]): void {
    const before = new Map(this.#members.map((member) => [member.id, member]));
    const isNews = ({ id, name, isLive, startedAtMs }: FleetMember): boolean => {
      const known = before.get(id);
      return known?.isLive !== isLive || known.name !== name || known.startedAtMs !== startedAtMs;
    };
    const news = members.filter(isNews);
    if (news.length === 0 && members.length === before.size) return;
    this.#members = members;
    this.#roster = undefined;
    this.#isAllDue = true;
    const isPeer = ({ id, isLive }: FleetMember): boolean => isLive && id !== this.options.keys.self;
    this.spreader.setPeers(members.filter(isPeer).map(({ id }) => id), news.filter(isPeer).map(({ id }) => id));
    this.options.wake();
  }

  /** The trust in these nodes may have ended: they were removed. */
  distrust(nodes: Iterable<string>): void {
    for (const node of nodes) this.records.writers.review(node);
    this.records.sweep();
    this.#isAllDue = true;
    this.options.wake();
  }

  /** Has a service looked at soon: something has changed of it on this node. */
  look(service: string): void {
    this.#due.add(service);
    this.options.wake();
  }

  /** Brings this node's holding of a service up to date at once: new files in `data/` announce nothing. */
  lookNow(service: string): void {
    if (!this.spreader.isListening && this.records.table.subjects.has(service)) this.#step(service);
    this.options.wake();
  }

  /** Sets the autoscaler's replicas of a service, by node. Every node has to come to the same ones. */
  setExtras(service: string, extras: ReadonlyMap<string, number>): void {
    if (extras.size === 0) this.#extras.delete(service);
    else this.#extras.set(service, extras);
    this.look(service);
  }

  /** Does what is due, or a slice of it. */
  tick(): void {
    const nowMs = this.options.steadyMs();
    this.spreader.tick();
    if (nowMs >= this.#sweepAtMs) this.#sweep(nowMs);
    if (this.#isAllDue || nowMs >= this.#downgrades.nextAtMs) this.#checkOffers(nowMs);
    if (this.spreader.isListening) return;
    if (this.#isAllDue) { for (const service of this.records.table.subjects) this.#due.add(service); }
    this.#isAllDue = false;
    if (nowMs >= this.#stewardsAtMs) this.#wakeStewards(nowMs);
    const count = Math.ceil(SCORES_PER_TICK / (this.roster.size + SCORES_PER_SERVICE));
    for (const service of this.#due.values().take(count).toArray()) {
      this.#due.delete(service);
      this.#step(service);
    }
  }

  #step(service: string): void {
    const { host } = this.options;
    this.#authorship.reclaim(service, this.context);
    const plan = this.plan(service);
    const local = host.view(service);
    if (plan === undefined) {
      this.#stewards.delete(service);
      if (local?.isHeldBack) host.resume(service);
      return;
    }
    const steward = this.#stewardOf(service);
    const holding = steward.step(plan, this.self, local);
    this.#stewardsAtMs = Math.min(this.#stewardsAtMs, steward.nextAtMs);
    if (holding !== undefined) this.#say(service, holding, holding.isHeld);
    this.#authorship.endorse(plan, steward.watch.verdict(plan), this.context);
  }

  /** Other nodes may have brought back an old offer of this node, and may have stopped renewing their own. */
  #checkOffers(nowMs: number): void {
    this.#offer();
    const hasChanged = this.#downgrades.follow(this.#members, this.records.table, nowMs);
    if (hasChanged) [this.#roster, this.#isAllDue] = [undefined, true];
  }

  /** Writes one of this node's own records, unless the others have it as it is. */
  #say(subject: string, body: RecordBody, mustBeFresh: boolean): void {
    const { keys, wallMs } = this.options;
    const { startedAtMs } = this.#members.find(({ id }) => id === keys.self)!;
    const said = this.records.table.get(body.kind, subject, keys.self);
    const isStale = said === undefined || (mustBeFresh && said.clock < Math.max(startedAtMs, wallMs() - REFRESH_MS));
    // Holdings from before the agent's start count for nothing, so a clock that was set back since then needs a restart.
    const isMisdated = !isStale && startedAtMs <= wallMs() && this.records.isMisdated(said);
    if (isStale || isMisdated || !isSameBody(said.body, body)) this.records.write(subject, body, startedAtMs);
  }

  #offer(): void {
    const { keys, offer } = this.options;
    const isDrained = this.records.table.get("node", "", keys.self)?.body.isDrained ?? false;
    this.#say("", { ...offer, kind: "node", isDrained }, true);
  }

  #onChange(record: Signed, replaced: Signed | undefined): void {
    const { body: { kind }, subject } = record;
    if (replaced !== undefined) this.#authorship.onReplaced(replaced, record);
    if (kind === "node") [this.#roster, this.#isAllDue] = [undefined, true];
    else if (kind !== "note") this.#due.add(subject);
    this.options.onRecord(record);
    this.options.wake();
  }

  #stewardOf(service: string): Steward {
    const steward = this.#stewards.get(service) ??
      new Steward(service, { ...this.options, look: (name) => this.look(name) });
    this.#stewards.set(service, steward);
    return steward;
  }

  #wakeStewards(nowMs: number): void {
    this.#stewardsAtMs = Infinity;
    for (const [service, { nextAtMs }] of this.#stewards) {
      if (nextAtMs <= nowMs) this.#due.add(service);
      else this.#stewardsAtMs = Math.min(this.#stewardsAtMs, nextAtMs);
    }
  }

  /** A certificate's root may have been removed since it was checked, and nothing tells of that. */
  #sweep(nowMs: number): void {
    this.#sweepAtMs = nowMs + SWEEP_MS;
    this.distrust(new Set(this.names().flatMap((name) => this.records.table.get("code", name)?.writer ?? [])));
    this.#offer();
  }
}
