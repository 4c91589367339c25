import { statSync } from "node:fs";
import { answerWithin, MINUTE, MS, periodicYield, repeatAligned, SECOND, toCellError } from "../../base/mod.ts";
import type { Fleet } from "../../fleet/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import { bootId } from "../../host/sandbox/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import {
  type Finding,
  type HistoryApi,
  type HistoryEntry,
  type HistoryQuery,
  type KeptService,
  NO_RELEASE,
  type ReleaseAuthor,
} from "../../service/agent_api/mod.ts";
import { keptFindings } from "../../service/findings/mod.ts";
import { Journal, type KnownEntry } from "../../service/history/mod.ts";
import { actingName } from "../../service/people/mod.ts";
import { type AgentStart, startEntries } from "./agent_runs.ts";
import { findingChanges } from "./findings.ts";
import { KeptChanges } from "./kept.ts";
import { MemberChanges, nodeKey } from "./members.ts";
import type { Change } from "./requests.ts";
import { type HistoryState, lastLogAtMs, readState, writeState } from "./state_file.ts";

/** Changes of members and records come in bursts, and are looked at together after this time. */
const BURST_MS = 200 * MS;
/** A look reads all members, so a large cluster waits this long for each, up to `FRESH_MS`. */
const BURST_PER_MEMBER_MS = 40 * MS;
/** The interval of the checks for findings at rest. */
const CHECK_MS = 1 * MINUTE;
/** After a fault, the findings are checked this much later, when a quick recovery is over. */
const RECHECK_MS = 10 * SECOND;
/** A reader causes a check if the last one is older than this, and waits for it at most as long. */
const FRESH_MS = 2 * SECOND;
/** A command names the author right after its request. An older entry belongs to another command. */
const ATTRIBUTION_MS_MAX = 1 * MINUTE;

/** The dependencies of `HistoryRecorder`. */
export interface RecorderOptions extends Omit<AgentStart, "lastLogAtMs"> {
  readonly cluster: Cluster;
  readonly fleet: Fleet;
  readonly version: string;
  findings(): Promise<Finding[]>;
  log(line: string): void;
}

/** Connects the sources of entries to the clock, the cluster and the journal, and answers `HistoryApi`. */
export class HistoryRecorder implements HistoryApi {
  readonly #journal: Journal;
  readonly #startedAtMs = Date.now();
  readonly #ended = new AbortController();
  readonly #members = new MemberChanges();
  readonly #kept = new Map<string, KeptChanges>();
  /** The cluster's services whose records have changed since the last look. */
  readonly #changed = new Set<string>();
  /** The entries of the latest requests, so that a deploy need not read the journal to name its author. */
  #changes: KnownEntry[] = [];
  /** The failed release of each service after which an unchanged deploy was recorded. */
  readonly #accepted = new Map<string, string>();
  #state: HistoryState | undefined;
  #stored: HistoryState | undefined;
  #lookTimer: Timer | undefined;
  #checkTimer: Timer | undefined;
  #checking: Promise<void> | undefined;
  #checkedAtMs = -Infinity;
  #lastError: string | undefined;

  constructor(private readonly options: RecorderOptions) {
    this.#journal = new Journal(options.log);
  }

  async history(query: HistoryQuery): Promise<HistoryEntry[]> {
    await this.#attempt(() => this.#look());
    if (performance.now() - this.#checkedAtMs > FRESH_MS) await answerWithin(this.#check(), FRESH_MS);
    return await this.#journal.select(query);
  }

  attributeRelease(service: string, release: number, author: ReleaseAuthor): Promise<void> {
    const entry = this.#recentChanges().findLast((one) =>
      one.service === service && (one.release ?? NO_RELEASE) === release
    );
    const name = actingName();
    if (entry !== undefined && entry.user === name && entry.commit === undefined) {
      this.#journal.add([Object.assign(entry, author, name && { user: name })]);
    }
    return Promise.resolve();
  }

  async releaseCommit(service: string, releases: number[]): Promise<HistoryEntry | null> {
    const entries = await this.#journal.select({ service });
    return entries.findLast(({ release = NO_RELEASE, commit }) => commit && releases.includes(release)) ?? null;
  }

  /** Records the agent's start, and begins to watch. */
  begin(): void {
    const { cluster, fleet, version, isResumed, hasWorkers } = this.options;
    void this.#attempt(() => {
      const before = readState();
      const run = { version, binaryBytes: statSync(process.execPath).size, bootId: bootId() };
      const start = { isResumed, hasWorkers, lastLogAtMs: lastLogAtMs(performance.timeOrigin) };
      this.#journal.add(startEntries(cluster.name, before?.run, run, start, new Date()));
      const places = before?.places ?? [];
      for (const [service, own] of Map.groupBy(places, (place) => place.service)) {
        this.#kept.set(service, new KeptChanges(this.#startedAtMs, own));
      }
      this.#store({ run, open: before?.open ?? [], places });
    });
    const onService = (service?: string): void =>
      this.#lookSoon(service === undefined ? fleet.view?.names() : [service]);
    fleet.subscribe({ onDesiredState: onService, onStatus: onService });
    repeatAligned(CHECK_MS, this.#ended.signal, () => void this.#check());
    void this.#followMembers();
  }

  /** Stops watching. Records a shutdown, unless the workers go on under another agent. */
  async end(isShutdown: boolean): Promise<void> {
    this.#ended.abort();
    const state = this.#state;
    const node = this.options.cluster.name;
    const at = new Date();
    if (!isShutdown || state === undefined) return;
    this.#journal.add([{ at, node, kind: "node-stopped", key: nodeKey("down", node), text: "shut down in order" }]);
    await this.#attempt(() => this.#store({ ...state, run: { ...state.run, stoppedAtMs: at.getTime() } }));
  }

  /** Records a request. Only the cluster's releases are the same on all nodes, and so have a key. */
  recordChange({ key, isAcceptance, ...change }: Change): void {
    const { cluster, fleet } = this.options;
    const code = fleet.plan(change.service)?.code;
    if (isAcceptance) {
      if (code?.phase !== "undone" || this.#accepted.get(change.service) === code.id) return;
      this.#accepted.set(change.service, code.id);
    }
    const isKept = code !== undefined;
    const user = actingName();
    const at = new Date();
    const entry: KnownEntry = { at, node: cluster.name, ...change, ...isKept && key && { key }, ...user && { user } };
    this.#changes = [...this.#recentChanges(), { ...entry }];
    this.#journal.add([entry]);
  }

  /** Records what a person has done or was refused, apart from the requests that `recordChange` gets. */
  recordAccess(entry: Omit<KnownEntry, "at">): void {
    this.#journal.add([{ at: new Date(), node: this.options.cluster.name, ...entry }]);
  }

  /** Records a fault on this node. */
  recordFault(entry: KnownEntry): void {
    this.#journal.add([{ ...entry, node: this.options.cluster.name }]);
    this.#checkSoon();
  }

  #recentChanges(): KnownEntry[] {
    return this.#changes.filter(({ at }) => Date.now() - at.getTime() <= ATTRIBUTION_MS_MAX);
  }

  async #followMembers(): Promise<void> {
    const { changed } = this.options.cluster;
    const { signal } = this.#ended;
    while (!signal.aborted) {
      this.#lookSoon();
      await changed.after(changed.count, signal);
    }
  }

  #lookSoon(services: readonly string[] = []): void {
    for (const service of services) this.#changed.add(service);
    if (this.#lookTimer !== undefined) return;
    const scaledMs = Math.min(this.options.fleet.nodes().length * BURST_PER_MEMBER_MS, FRESH_MS);
    this.#lookTimer = setTimeout(() => {
      this.#lookTimer = undefined;
      void this.#attempt(() => this.#look());
    }, Math.max(BURST_MS, scaledMs)).unref();
  }

  /** Records the changes of members and services. */
  async #look(): Promise<void> {
    if (this.#ended.signal.aborted) return;
    const others = this.options.cluster.network?.remoteNodes.members() ?? [];
    const ofMembers = this.#members.see(others, Date.now());
    this.#journal.add(ofMembers);
    if (ofMembers.length > 0) this.#checkSoon();
    const names = new Set([...this.#changed, ...ofMembers.length > 0 ? this.#kept.keys() : []]);
    this.#changed.clear();
    await this.#lookAtKept(names);
  }

  /** Records the changes of some services, and returns their states; undefined while the records may be outdated. */
  async #lookAtKept(names: Iterable<string>): Promise<KeptService[] | undefined> {
    const services: KeptService[] = [];
    const yieldIfDue = periodicYield();
    for (const name of names) {
      const { view } = this.options.fleet;
      if (view === undefined || view.isListening) return undefined;
      const plan = view.plan(name);
      if (plan === undefined) {
        this.#kept.delete(name);
        continue;
      }
      const { service } = view.report(plan);
      const changes = this.#kept.getOrInsertComputed(name, () => new KeptChanges(this.#startedAtMs));
      const absenceOf = this.#members.absenceOf.bind(this.#members);
      const viewpoint = { selfId: view.self.id, isInMinority: view.isInMinority, nowMs: Date.now(), absenceOf };
      this.#journal.add(changes.see(service, viewpoint));
      services.push(service);
      await yieldIfDue();
    }
    await this.#attempt(() => this.#storePlaces());
    return services;
  }

  #storePlaces(): void {
    const places = [...this.#kept].flatMap(([service, { places }]) => places.map((place) => ({ service, ...place })));
    if (this.#state && !Bun.deepEquals(places, this.#state.places)) this.#store({ ...this.#state, places });
  }

  #checkSoon(): void {
    this.#checkTimer ??= setTimeout(() => {
      this.#checkTimer = undefined;
      void this.#check();
    }, RECHECK_MS).unref();
  }

  /** Checks the findings, or joins the check that runs. */
  #check(): Promise<void> {
    return this.#checking ??= outsideCalls(() => this.#attempt(() => this.#recordFindings())).finally(() => {
      this.#checking = undefined;
      this.#checkedAtMs = performance.now();
    });
  }

  async #recordFindings(): Promise<void> {
    const { cluster, fleet, findings } = this.options;
    if (this.#ended.signal.aborted) return;
    const own = (await findings()).map((finding) => ({ ...finding, node: cluster.name }));
    await this.#look();
    const kept = await this.#lookAtKept(fleet.view?.names() ?? []);
    const state = this.#state;
    const nowMs = Date.now();
    if (state === undefined || kept === undefined || this.#ended.signal.aborted) return;
    const keptBeforeMs = nowMs - this.#startedAtMs < CHECK_MS / 2 ? this.#startedAtMs : 0;
    const { open, entries } = findingChanges(state.open, [...own, ...kept.flatMap(keptFindings)], nowMs, keptBeforeMs);
    this.#journal.add(entries);
    if (entries.length > 0) this.#checkSoon();
    this.#store(entries.length > 0 ? { ...state, open } : state);
  }

  /** Writes the state, unless the file has it. */
  #store(state: HistoryState): void {
    this.#state = state;
    if (this.#stored !== state) writeState(state);
    this.#stored = state;
  }

  /** Runs `work`, and logs its error unless that is a repeat. */
  async #attempt(work: () => unknown): Promise<void> {
    try {
      await work();
    } catch (error) {
      const { message } = toCellError(error);
      if (message !== this.#lastError) this.options.log(`warn: keeping the history: ${message}`);
      this.#lastError = message;
    }
  }
}
