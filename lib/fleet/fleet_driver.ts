import { existsSync } from "node:fs";
import {
  answerWithin,
  CellError,
  holdsWithin,
  MS,
  Notifier,
  notStartedError,
  SECOND,
  toCellError,
} from "../base/mod.ts";
import type { Cluster } from "../cluster/lifecycle/mod.ts";
import type { NodeSettings } from "../host/home/mod.ts";
import {
  absenceOf,
  type DesiredState,
  isPinnedTo,
  LISTEN_MS_MAX,
  type MemberNode,
  NOTE_BYTES_MAX,
  obeys,
  type PlacementView,
  type Plan,
  PORT_CLAIMS,
  serviceOf,
  SITE_RULES,
  type SupervisorPort,
} from "./core/mod.ts";
import { FleetSession, type SessionOptions } from "./core_io_session.ts";
import type { FleetView } from "./fleet_view.ts";
import { localNodeSpec } from "./local_node_spec.ts";
import type { ArtifactsPort, LeasePort, ReleaseArtifacts } from "./agent_interfaces.ts";

/** The debounce time for changes of members and instances, which come in bursts. */
const BURST_MS = 20 * MS;

/** The maximum time for which sending this node's final service statuses delays shutdown, as when it is partitioned. */
const HAND_OVER_MS_MAX = 1 * SECOND;

/** The dependencies of a `FleetDriver`. */
export interface FleetOptions {
  /** Where the records are kept. */
  readonly path: string;
  readonly cluster: Cluster;
  readonly settings: NodeSettings;
  readonly host: SupervisorPort & { heldBack(): string[]; disown(): void; storeAsOwn(state: DesiredState): void };
  readonly artifacts: ArtifactsPort;
  readonly leases: LeasePort;
  /** This node's X25519 public key. */
  sealKey(): Uint8Array;
  /** See `FleetCoreOptions.isPublic`. */
  isPublic(): boolean;
  /** See `FleetCoreOptions.isUpgrading`. */
  isUpgrading(): boolean;
  log(line: string): void;
}

/** Receives the changes of the fleet's records. */
export interface FleetSubscriber {
  /**
   * Called when the releases, settings or secrets of a service change. Without an argument, any service may have
   * changed.
   */
  onDesiredState?(service?: string): void;
  /** Called when a node's status of a service changes. The fleet is within a step, so read the records later. */
  onStatus?(service: string): void;
  /** Called when a site record is added or removed, or a new session begins. */
  onSites?(): void;
  /** Called when an extension arrives or is written. The fleet is within a step, so read the records later. */
  onExtension?(type: string): void;
  /** Called with the ids of all removed nodes when there is a further one, while its records still count. */
  onRemovals?(nodes: readonly string[]): void;
}

/** A node's gossiped message about a service, such as the autoscaler's load report. */
export interface HeardNote {
  readonly node: string;
  readonly bytes: Uint8Array;
}

/**
 * Runs this node's part of the fleet, the scheduler that keeps services running across the cluster. It works with the
 * network on or off, and costs nothing on a standalone machine without services. After a node leaves its cluster,
 * its services go on as its own.
 */
export class FleetDriver {
  /** Notified after each step of the core. */
  readonly stepped = new Notifier();
  /** The number of calls of `requestReconcile`. Unlike `stepped`, it stays the same while the core only polls. */
  localChanges = 0;
  readonly #subscribers: FleetSubscriber[] = [];
  readonly #ended = new AbortController();
  readonly #begun = Promise.withResolvers<void>();
  #session: FleetSession | undefined;
  /** The session that `end` has stopped. */
  #last: FleetSession | undefined;
  #queue: Promise<void> = Promise.resolve();
  /**
   * Whether this node has fleet records, or is about to write some. Only then does a standalone machine need a session.
   */
  #isUsed: boolean;
  #failure: CellError | undefined;
  #revoked = 0;
  #isRetained = false;
  /** The membership at the last update of `artifacts`. */
  #membership: unknown;
  /** The changed services not yet reported to `onDesiredState`; undefined means all. */
  #changed: Set<string> | undefined;

  constructor(private readonly options: FleetOptions) {
    this.#isUsed = existsSync(options.path);
    options.cluster.answer({ records: (_caller, request) => this.#answer(request) });
  }

  /** The current session; undefined while the fleet is not in use on this node. */
  get session(): FleetSession | undefined {
    return this.#session;
  }

  /** The records as this node has them now; undefined while the fleet is not in use on this node. */
  get view(): FleetView | undefined {
    return this.#session?.view;
  }

  /** Aborted when the agent ends. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  /** Reports changes from now on. Subscribers are called in the order in which they subscribed. */
  subscribe(subscriber: FleetSubscriber): void {
    this.#subscribers.push(subscriber);
  }

  /** Starts the fleet, and tracks the network's state from now on. Resolves when the records are loaded. */
  async begin(): Promise<void> {
    await this.#follow();
    this.#begun.resolve();
    void this.#watch();
  }

  async end(): Promise<void> {
    this.#last ??= this.#session;
    this.#ended.abort();
    this.#begun.resolve();
    await this.#follow();
  }

  /** Resolves when the records that this node has accepted are on disk. */
  async flushed(): Promise<void> {
    await this.#session?.file.flush();
  }

  /** See `FleetCore.handOver`. To be called after `end`, when the workers have ended and the network is still on. */
  async handOver(): Promise<void> {
    if (this.#last?.link === undefined) return;
    await answerWithin(new Promise<void>((done) => this.#last!.core.handOver(done)), HAND_OVER_MS_MAX);
  }

  /** Returns the session once it has loaded the local record file; undefined if the fleet is not in use. */
  async loaded(): Promise<FleetSession | undefined> {
    if (!this.#isUsed) return undefined;
    await this.#begun.promise;
    await this.#queue;
    return this.#session;
  }

  /** Returns the session once it has waited for the other nodes' records; undefined if the fleet is not in use. */
  async informed(): Promise<FleetSession | undefined> {
    await this.#begun.promise;
    await this.#follow();
    while (this.#session?.core.spreader.isListening && !this.ended.aborted) {
      await this.stepped.after(this.stepped.count, this.ended);
    }
    return this.#session;
  }

  /**
   * Whether the cluster has a service. Every deploy asks this, so it waits for the other nodes' records
   * only if this node already has a record of the service.
   */
  async isKept(service: string): Promise<boolean> {
    if (!(await this.loaded())?.core.records.table.subjects.has(service)) return false;
    await this.informed();
    return this.plan(service) !== undefined;
  }

  /** Returns a message that names the absent node for which a service waits; undefined if it is not waiting. */
  absenceOf(service: string): string | undefined {
    const absence = this.#session && absenceOf(service, this.#session.core);
    return absence?.isAway ? absence.message : undefined;
  }

  /** Resolves when `holds` returns true, or after the time that a starting node needs to sync and reconcile. */
  async until(holds: () => boolean): Promise<void> {
    await holdsWithin(2 * LISTEN_MS_MAX, holds, { changed: this.stepped, signal: this.ended });
  }

  /**
   * Like `informed`, but starts a session if needed, for a change. Throws FAILED_PRECONDITION if this node cannot keep
   * services.
   */
  async opened(what: string): Promise<FleetSession> {
    this.#isUsed = true;
    const session = await this.informed();
    if (session !== undefined) return session;
    const why = this.ended.aborted ? "the nucleus is going down" : this.#failure?.message ??
      "this node has left its cluster. cell join brings it back; cell token create founds a new one";
    throw notStartedError("FAILED_PRECONDITION", `${what}: ${why}`);
  }

  onRecord(bytes: Uint8Array): void {
    this.#session?.core.spreader.onBroadcast(bytes);
  }

  #answer(request: Uint8Array): Uint8Array {
    if (this.#session?.link !== undefined) return this.#session.core.spreader.answer(request);
    throw new CellError("UNAVAILABLE", "comparing records: this node is not ready", { retryable: true });
  }

  /** Schedules the reconciliation of a service, because something about it has changed on this node. */
  requestReconcile(service: string): void {
    this.localChanges++;
    this.#session?.core.requestReconcile(service);
  }

  /** All members, this node too. */
  nodes(): MemberNode[] {
    return [...this.#session?.core.membership.values() ?? []];
  }

  /** Undefined while the fleet is not in use on this node. */
  get placement(): PlacementView | undefined {
    return this.#session?.core.placement;
  }

  /** See `PlacementView.plan`. */
  plan(service: string): Plan | undefined {
    return this.placement?.plan(service);
  }

  /** See `PlacementView.desiredState`. */
  desiredState(service: string): DesiredState | undefined {
    return this.placement?.desiredState(service);
  }

  /** Reports whether node `id` accepts all writers of a service's records as managers. */
  isObeyedBy(service: string, id: string): boolean {
    const node = this.#session?.core.membership.get(id);
    return node !== undefined && this.desiredState(service)?.authors.every((author) => obeys(node, author)) === true;
  }

  /** Returns the artifacts of a service's newest release, if this node accepts its records. */
  current(service: string): ReleaseArtifacts | undefined {
    return releaseArtifactsOf(this.desiredState(service))[0];
  }

  /**
   * Returns the artifacts of every release in the records that this node accepts; undefined until the records are
   * loaded.
   */
  releaseArtifacts(): ReleaseArtifacts[] | undefined {
    if (this.#session === undefined) return existsSync(this.options.path) ? undefined : [];
    return this.#session.core.names().flatMap((service) => releaseArtifactsOf(this.desiredState(service)));
  }

  /**
   * Returns the hashes of the encrypted settings that hold each secret's latest value. Merging secrets may need them
   * after their release has left the history.
   */
  secretSettings(): string[] {
    const { core, secrets } = this.#session ?? {};
    return core?.names().flatMap((service) => secrets!.latest(service).flatMap(({ settings }) => settings ?? [])) ?? [];
  }

  /**
   * Broadcasts a small message about a service, such as its load, on a best-effort basis. Empty bytes withdraw the
   * message.
   */
  note(service: string, bytes: Uint8Array): void {
    if (bytes.length > NOTE_BYTES_MAX) throw new RangeError(`a note has ${NOTE_BYTES_MAX} bytes at most`);
    this.#session?.core.records.write(service, { kind: "note", bytes });
  }

  /** Returns the live nodes' latest messages about a service (see `note`), including this node's. */
  notes(service: string): HeardNote[] {
    const core = this.#session?.core;
    return (core?.records.table.group("note", service) ?? [])
      .filter(({ writer, body }) => body.bytes.length > 0 && core!.membership.get(writer)?.isLive)
      .map(({ writer, body }) => ({ node: writer, bytes: body.bytes }));
  }

  async #watch(): Promise<void> {
    const { changed } = this.options.cluster;
    while (!this.ended.aborted) {
      const seen = changed.count;
      await this.#follow();
      await changed.after(seen, this.ended);
      await Bun.sleep(BURST_MS);
    }
  }

  /** Starts, replaces or stops the session to match the current state of the network. */
  #follow(): Promise<void> {
    return this.#queue = this.#queue.then(() => this.#refit()).catch((error: unknown) => {
      const failure = toCellError(error);
      if (failure.message !== this.#failure?.message) {
        this.options.log(`error: the records of the cluster's services: ${failure.message}`);
      }
      this.#failure = failure;
      this.#resumeAll();
    });
  }

  async #refit(): Promise<void> {
    const { cluster, host } = this.options;
    const { network, condition: { state } } = cluster;
    const isWanted = !this.ended.aborted && state !== "left" && state !== "removed" &&
      (state !== "off" || this.#isUsed);
    if (isWanted && this.#session !== undefined && this.#session.link === network?.fleet) {
      const revoked = network?.revoked() ?? [];
      const hasNewRemoval = revoked.length !== this.#revoked;
      if (hasNewRemoval) this.#tellRemovals(revoked);
      this.#session.refreshMembers();
      if (hasNewRemoval) this.#session.core.distrust(revoked);
      this.#revoked = revoked.length;
      return;
    }
    const before = this.#session;
    const pinned = (before?.core.names() ?? []).flatMap((service) => this.desiredState(service) ?? [])
      .filter(({ size }) => isPinnedTo(size, before!.core.self.id));
    const storeAsOwn = (): void => pinned.forEach((state) => host.storeAsOwn(state));
    const onDropped = (): void => {
      storeAsOwn();
      host.disown();
    };
    this.#session = undefined;
    this.#changed = undefined;
    this.#tellDesiredState();
    await before?.stop();
    if (isWanted) {
      const identity = await cluster.identity();
      // Read the transport again: the network may have changed during the wait. Such a change also triggers another
      // pass.
      const link = cluster.network?.fleet;
      this.#session = new FleetSession({ ...this.#sessionOptions(), identity, link, onDropped });
      this.#isUsed = true;
      this.#isRetained = false;
      this.#failure = undefined;
      this.#tellSites();
    } else if (!this.ended.aborted) {
      storeAsOwn();
      this.#resumeAll();
    }
    this.stepped.notify();
  }

  #tellDesiredState(service?: string): void {
    for (const subscriber of this.#subscribers) subscriber.onDesiredState?.(service);
  }

  #tellSites(): void {
    for (const subscriber of this.#subscribers) subscriber.onSites?.();
  }

  #tellRemovals(nodes: readonly string[]): void {
    for (const subscriber of this.#subscribers) subscriber.onRemovals?.(nodes);
  }

  #resumeAll(): void {
    for (const service of this.options.host.heldBack()) this.options.host.resume(service);
    this.stepped.notify();
  }

  #sessionOptions(): Omit<SessionOptions, "identity" | "link" | "onDropped"> {
    const { path, cluster, settings, host, leases, isPublic, isUpgrading, log } = this.options;
    return {
      path,
      name: cluster.name,
      spec: localNodeSpec(settings, this.options.sealKey(), log),
      host,
      leases,
      heldBack: host.heldBack(),
      isPublic,
      isUpgrading,
      onRecord: (record) => {
        if (record.body.kind === "holding") {
          for (const subscriber of this.#subscribers) subscriber.onStatus?.(serviceOf(record));
        }
        if (record.body.kind === "extension") {
          for (const subscriber of this.#subscribers) subscriber.onExtension?.(record.body.type);
        }
        if (record.body.kind === "site") this.#tellSites();
        if (record.body.kind === "extension" && [PORT_CLAIMS.name, SITE_RULES.name].includes(record.body.type)) {
          this.#tellSites();
        }
        if (record.body.kind === "code" || record.body.kind === "size" || record.body.kind === "secret") {
          this.#isRetained = false;
          this.#changed?.add(serviceOf(record));
        }
      },
      onTick: () => this.#onTick(),
      log,
    };
  }

  #onTick(): void {
    const core = this.#session?.core;
    if (
      core !== undefined && !core.spreader.isListening && (!this.#isRetained || this.#membership !== core.membership)
    ) {
      this.#isRetained = true;
      this.#membership = core.membership;
      this.options.artifacts.retain(this.releaseArtifacts()!);
    }
    if (core?.spreader.isListening === false) {
      const changed = this.#changed ?? [undefined];
      this.#changed = new Set();
      for (const service of changed) this.#tellDesiredState(service);
    }
    this.stepped.notify();
  }
}

function releaseArtifactsOf(desiredState: DesiredState | undefined): ReleaseArtifacts[] {
  if (desiredState === undefined) return [];
  const { service, code: { releases, phase }, size } = desiredState;
  const whereOf = (index: number) => (index === 0 ? size : size.trial?.before ?? size).where;
  return releases.map(({ package: sha256, settings }, index) => (
    { service, package: sha256, settings, where: whereOf(index), isFallback: index === 1 && phase === "rolling" }
  ));
}
