import { existsSync } from "node:fs";
import { logFailure, realmOf, SECOND } from "../../base/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import { type Fleet, isPinned, obeys } from "../../fleet/mod.ts";
import type {
  Audience,
  BundledEvents,
  DeadLetterFindings,
  EventCluster,
  EventHub,
  EventsService,
  LocalParty,
  Placement,
  StoredEventsService,
} from "../../events/mod.ts";
import { eventsFolder, formatInstanceId, parseInstanceId, restoredEventsFolder } from "../../host/home/mod.ts";
import { packageManifest } from "../../package/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { ServiceEvents } from "../../schema/mod.ts";
import { isStopped } from "../supervisor/mod.ts";
import type { Effect, InstanceId, SupervisorCore } from "../core/mod.ts";
import type { LocalServices } from "../services/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { lazyPart } from "./lazy_part.ts";

interface Opened {
  readonly hub: EventHub;
  readonly service: EventsService;
  readonly deadLetters: DeadLetterFindings;
  readonly stored: StoredEventsService;
}

/** A release that declares events, with its release number. */
interface EventRelease extends Omit<LocalParty, "instances"> {
  readonly number: number;
}

interface PackageEvents {
  readonly events: ServiceEvents | undefined;
  readonly audience: Audience;
}

/** Connects `lib/events` with this agent's supervisor and network, and loads it on first use. */
export class EventHubAdapter {
  /** Answers `EventsApi`. */
  readonly methods = lazyPart("EventsApi", async () => (await this.#open()).service);
  /** Answers `StoredEventsApi`. */
  readonly storedMethods = lazyPart("StoredEventsApi", async () => (await this.#open()).stored);
  #opening: Promise<Opened> | undefined;
  #opened: Opened | undefined;
  #releases: { readonly revision: number; readonly all: readonly EventRelease[] } = { revision: -1, all: [] };
  /** The events that each package declares, by package hash. */
  #events = new Map<string, PackageEvents>();
  #isRefreshing = false;

  constructor(
    private readonly local: LocalServices,
    /** See `heldBackOf`. */
    private readonly heldBack: ReadonlySet<string>,
    private readonly cluster: Cluster,
    private readonly fleet: Fleet,
    private readonly nodeId: string,
    private readonly log: (line: string) => void,
    private readonly runsSchedules: boolean,
  ) {
    fleet.subscribe({ onDesiredState: () => this.#reviewPlacements(), onStatus: () => this.#reviewPlacements() });
    const open = () => this.#open();
    cluster.answer({
      askEvents: async (caller, question, argument) =>
        (await open()).service.queries.answer(caller, question, argument),
      async *eventLine({ node }, requests) {
        yield* (await open()).hub.channels.accept(node, requests);
      },
    });
  }

  /** Resumes the stored events of the previous agent, and their hand-over if this node is drained. */
  begin(): void {
    if (existsSync(eventsFolder())) void this.#open().then(({ stored }) => stored.handOverAfterDrain());
    if (existsSync(restoredEventsFolder())) void this.#settleRestored();
    this.scheduleRefresh();
  }

  /** Returns the number of events that are queued for a service on this node. */
  waitingFor(service: string): number {
    return this.#opened?.hub.reporter.demandFor(service) ?? 0;
  }

  /** Schedules a refresh of the event hub. Call it after each change in the supervisor. */
  scheduleRefresh(): void {
    if (this.#isRefreshing || (this.#opened === undefined && this.#eventReleases().length === 0)) return;
    this.#isRefreshing = true;
    void this.#open().then(({ hub }) => {
      this.#isRefreshing = false;
      hub.refresh();
    });
  }

  /** Resolves when all reachable nodes know the event handlers that are deployed here. */
  async announce(): Promise<void> {
    if (this.#eventReleases().length === 0) return;
    const { hub } = await this.#open();
    hub.refresh();
    await hub.syncer.spread();
  }

  /** Resolves when all delivery results are on disk, so that the events are not delivered again after an upgrade. */
  async flushed(): Promise<void> {
    await this.#opened?.hub.store.flushed();
  }

  /** The events that travel in bundles. */
  async bundled(): Promise<BundledEvents> {
    return (await this.#open()).hub.bundled;
  }

  /** The findings about schedules, dead letters, and events that wait for an absent node. */
  async eventFindings(): Promise<KnownFinding[]> {
    if (this.#opened === undefined || this.local.isEnding) return [];
    const { hub, deadLetters } = this.#opened;
    const { absentNodeFindings } = await import("../../events/mod.ts");
    return [
      ...hub.schedules.findings(),
      ...absentNodeFindings(hub, hub.bundled.streams, Date.now()),
      ...await deadLetters.read(),
    ];
  }

  async end(): Promise<void> {
    await (await this.#opening)?.hub.close();
  }

  /** See `ClusterApi.leave`. First notifies the other nodes that they need not keep events for this node. */
  async leave(): Promise<void> {
    const leave = () => this.cluster.leave();
    await (this.#opening === undefined ? leave() : (await this.#opening).hub.leaving(leave));
  }

  #open(): Promise<Opened> {
    return this.#opening ??= outsideCalls(async () => {
      const { DeadLetterFindings, EventHub, EventsService, StoredEventsService } = await import("../../events/mod.ts");
      const cluster = this.#eventCluster();
      const hub = await EventHub.open({
        folder: eventsFolder(),
        nodeId: this.nodeId,
        runsSchedules: this.runsSchedules,
        cluster,
        deployed: () => this.#parties(),
        drainingPids: () =>
          this.local.supervisor.core.instances().flatMap(({ state, pid }) => state === "draining" ? pid ?? [] : []),
        successors: () => this.#successors(),
        isKept: (service) => this.fleet.desiredState(service)?.size.pinned.length === 0,
        wake: (service) => queueMicrotask(() => this.#wake(service)),
        excuseCrashes: (instance) => this.#supervise(instance, (core, id, now) => core.resetFailures(id, now)),
        renew: (instance, pid) => this.#supervise(instance, (core, id, now) => core.renew(id, pid, now)),
        log: this.log,
      });
      const service = new EventsService(hub, cluster);
      const untilDrained = (afterMs: number) => this.#untilDrained(afterMs);
      const stored = new StoredEventsService(hub, service.queries, { name: cluster.name, untilDrained, log: this.log });
      return this.#opened = { hub, service, stored, deadLetters: new DeadLetterFindings(hub.store) };
    });
  }

  async #settleRestored(): Promise<void> {
    const { settleRestoredEvents } = await import("../../events/mod.ts");
    await settleRestoredEvents((await this.#open()).hub, {
      folder: restoredEventsFolder(),
      signal: this.fleet.ended,
      isRemoved: (node) => this.cluster.network?.revoked().includes(node) === true,
      log: this.log,
    });
  }

  async #successors(): Promise<string[]> {
    const { self } = (await this.fleet.opened("handing over events")).view;
    return this.fleet.nodes().filter((node) =>
      node.id !== self.id && node.isLive && !node.spec?.isDrained && obeys(self, node)
    ).map(({ id }) => id);
  }

  async #untilDrained(afterMs: number): Promise<boolean> {
    const earliestMs = performance.now() + afterMs;
    for (const { stepped } = this.fleet;; await stepped.after(stepped.count, undefined, SECOND)) {
      const view = (await this.fleet.informed())?.view;
      if (this.local.isEnding || !view?.self.spec?.isDrained) return false;
      if (performance.now() >= earliestMs && view.services.drain.held().length === 0) return true;
    }
  }

  #eventCluster(): EventCluster {
    const { cluster } = this;
    const isAlone = () => ["off", "left", "removed"].includes(cluster.condition.state);
    return {
      name: () => cluster.name,
      link: () => cluster.network?.events ?? (isAlone() ? "alone" : "away"),
      hasLeft: () => cluster.network === undefined && cluster.condition.state === "left",
      placementOf: (service, packages, members) => this.#placementOf(service, packages, members),
      changed: cluster.changed,
    };
  }

  #reviewPlacements(): void {
    const syncer = this.#opened?.hub.syncer;
    if (syncer?.registry.hasUndeclared) queueMicrotask(() => syncer.refresh());
  }

  #placementOf(service: string, packages: readonly string[], members: ReadonlySet<string>): Placement {
    const { fleet } = this;
    // Until the records are read, events wait rather than being dropped.
    if (fleet.view === undefined) return fleet.releaseArtifacts() === undefined ? "unplaced" : "not kept";
    const plan = fleet.plan(service);
    if (plan === undefined || plan.releases.length === 0) return "not kept";
    // The fleet learns of a removal a moment after the handlers are gone.
    const isMember = (id: string): boolean => members.has(id) || id === fleet.view!.self.id;
    // No other node takes the handlers of a pinned service over.
    if (isPinned(plan.size) && !plan.size.pinned.some(({ node }) => isMember(node))) return "not kept";
    if (!isPinned(plan.size) && packages.includes(plan.releases[0]!.package)) return "unchanged";
    const holders = [...plan.reports].filter(([id]) => isMember(id));
    if (holders.some(([, { status }]) => status.up > 0)) return "running";
    return holders.some(([, { status }]) => status.isHeld) ? "placed" : "unplaced";
  }

  #wake(service: string): void {
    const { supervisor, isEnding } = this.local;
    const deployed = supervisor.deployed.get(service);
    if (deployed === undefined || isStopped(deployed) || isEnding) return;
    supervisor.apply(supervisor.core.demand(service, supervisor.now()));
  }

  /**
   * Applies `act` to an instance in the supervisor. Does nothing for a process of `cell run`, which is not supervised.
   */
  #supervise(instance: string, act: (core: SupervisorCore, id: InstanceId, now: number) => Effect[]): void {
    const { supervisor, isEnding } = this.local;
    const { service, number } = parseInstanceId(instance)!;
    if (number === undefined || isEnding) return;
    supervisor.apply(act(supervisor.core, { service, number }, supervisor.now()));
  }

  #parties(): LocalParty[] {
    const releases = this.#eventReleases();
    const { core, workers } = this.local.supervisor;
    const serving = releases.length === 0 ? [] : core.instances().filter(({ state }) => /^(up|degraded)$/.test(state));
    return releases.map((release) => ({
      ...release,
      instances: serving.filter((one) => one.id.service === release.party.service && one.release === release.number)
        .map((one) => ({
          name: formatInstanceId(one.id),
          pid: one.pid!,
          cpuShare: workers.loadOf(one)?.cpuShare ?? 0,
        })),
    }));
  }

  #eventReleases(): readonly EventRelease[] {
    const { deployed } = this.local.supervisor;
    if (this.#releases.revision === deployed.revision) return this.#releases.all;
    const known = this.#events;
    this.#events = new Map();
    // A held-back service keeps its handlers, or the other nodes would drop its events until the next sync or bundle.
    const waiting = [...this.heldBack].flatMap((name) => this.local.store.service(name) ?? []);
    const services = [...deployed.all(), ...waiting].sort((a, b) => (a.name < b.name ? -1 : 1));
    const all = services.flatMap(({ name, releases }) =>
      releases.flatMap(({ number, package: sha256, role, marks, createdAt }) => {
        const read = known.get(sha256) ?? this.#read(name, sha256);
        // An unreadable package is read again at the next change, which may be its repair.
        if (read !== undefined) this.#events.set(sha256, read);
        const events = read?.events;
        if (events === undefined) return [];
        const isCandidate = role === "candidate";
        const sinceMs = createdAt.getTime();
        // The author of an installed package could name any application.
        const text = JSON.stringify({ ...events, ...marks.origin === undefined && { audience: read!.audience } });
        const party = { service: name, sinceMs, isCandidate, package: sha256, events: text };
        return [{ number, party, events, share: isCandidate ? marks.canary?.share ?? null : null }];
      })
    );
    this.#releases = { revision: deployed.revision, all };
    return all;
  }

  #read(service: string, sha256: string): PackageEvents | undefined {
    return logFailure(this.log, `warn: ${service} gets no events`, () => {
      const manifest = packageManifest(sha256);
      const { events, isConfined, allow } = manifest;
      return { events, audience: { realm: realmOf(manifest), isConfined, allow } };
    });
  }
}
