import { DeadlineTimer, ifWellFormed, MS, toCellError } from "../base/mod.ts";
import type { FleetTransport } from "../cluster/network/mod.ts";
import type { StoredIdentity } from "../net/identity/mod.ts";
import {
  FleetCore,
  type FleetCoreOptions,
  type FleetMember,
  hasAllReplicas,
  hasWantedData,
  isPersonal,
  isSingle,
  type NodeSpec,
  readRecord,
  type RecordBody,
  SecretEdits,
  ServiceChanges,
  type Signed,
  type StoredEntry,
} from "./core/mod.ts";
import { FleetView } from "./fleet_view.ts";
import { signingKeysOf } from "./signing_keys.ts";
import { ownMachineLabels } from "./local_node_spec.ts";
import { readRecordFile, RecordFile } from "./record_file.ts";
import { sha256OfText } from "./sha256_of_text.ts";

/** The pause after a tick that has thrown. Its work may still be due, and may fail again. */
export const TICK_RETRY_MS: number = 100 * MS;

/** The inputs of a `FleetSession`. */
export interface SessionOptions
  extends Pick<FleetCoreOptions, "host" | "leases" | "heldBack" | "isPublic" | "isUpgrading" | "onRecord"> {
  readonly path: string;
  readonly identity: StoredIdentity;
  /** This node's name. */
  readonly name: string;
  /** The transport to other nodes; undefined while the network is off. */
  readonly link: FleetTransport | undefined;
  readonly spec: Omit<NodeSpec, "kind" | "isDrained">;
  /** Called before the stored records of a previous cluster are dropped. */
  onDropped(): void;
  /** Called after each tick of the core. */
  onTick(): void;
  log(line: string): void;
}

/**
 * Connects a `FleetCore` to the clock, the record file and the network. A session lasts until the node's identity or
 * network changes.
 */
export class FleetSession {
  readonly core: FleetCore;
  readonly changes: ServiceChanges;
  readonly secrets: SecretEdits;
  readonly view: FleetView;
  readonly file: RecordFile;
  readonly #timer = new DeadlineTimer(() => performance.now(), () => this.#tick());
  readonly #startedAtMs = Date.now();
  #isStopped = false;
  #lastFailure = "";

  /** Throws as `readRecordFile`. */
  constructor(private readonly options: SessionOptions) {
    const { path, identity: { node }, link, log } = options;
    const { stored, former } = this.#stored();
    this.file = new RecordFile(path, node.clusterId, () => this.core.records.entries(), log);
    this.core = new FleetCore({
      ...options,
      keys: signingKeysOf(node, link),
      wire: {
        broadcast: (key, record) => link?.broadcast(key, record),
        exchange: (peer, request, done) => void this.#exchange(peer, request, done),
      },
      suspect: (owner) => this.#isStopped || link?.suspect(owner),
      failSuspect: (suspect) => this.#isStopped || link?.failSuspect(suspect),
      healthScore: () => link?.healthScore ?? 0,
      hasBundles: (node) => link?.hasBundles(node) === true,
      hasJoined: options.identity.authority === undefined,
      sha256: sha256OfText,
      machineLabels: ownMachineLabels,
      stored,
      members: this.#members(),
      store: (entry) => this.#isStopped || this.file.add(entry),
      wake: () => this.#timer.setFor(performance.now()),
      wallMs: Date.now,
      steadyMs: () => performance.now(),
      random: Math.random,
    });
    this.changes = new ServiceChanges(this.core, () => crypto.getRandomValues(new Uint8Array(8)).toHex(), Date.now);
    this.secrets = new SecretEdits(this.core, this.changes);
    this.view = new FleetView(this.core, this.changes, (drafts) => this.commitDrafts(drafts));
    this.#stopWithoutFiles(former);
  }

  get link(): FleetTransport | undefined {
    return this.options.link;
  }

  /** Passes the current member list to the core. Call it when members may have changed. */
  refreshMembers(): void {
    this.core.setMembers(this.#members());
  }

  /** Signs records, writes them to disk, and only then publishes them. Throws like `RecordFile.commit`. */
  commit(subject: string, bodies: readonly RecordBody[]): Promise<void> {
    return this.commitDrafts(bodies.map((body) => this.core.records.draft(subject, body)));
  }

  /** Like `commit`, for records that are already signed. */
  async commitDrafts(drafts: readonly Signed[]): Promise<void> {
    const { records } = this.core;
    await this.file.commit(drafts.map(({ bytes }) => ({ kind: "record", bytes })), () => {
      for (const draft of drafts) records.publish(draft);
    });
  }

  /** Stops the session. Resolves when the record file is flushed. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer.stop();
    await this.file.flush();
  }

  /**
   * Reads the stored records. A node that founds a new cluster keeps its services' records; a node that joins another
   * cluster drops them, so that they cannot change that cluster's services. After a founding, `former` has the records
   * that the previous cluster's nodes wrote about themselves.
   */
  #stored(): { stored: readonly StoredEntry[]; former: readonly Signed[] } {
    const { path, identity: { node, authority }, log } = this.options;
    const file = readRecordFile(path);
    if (file === undefined || file.cluster === node.clusterId) return { stored: file?.entries ?? [], former: [] };
    if (authority === undefined) {
      this.options.onDropped();
      log("the records of the previous cluster are dropped: its services go on as this node's own");
      return { stored: [], former: [] };
    }
    const stored: StoredEntry[] = [];
    const former: Signed[] = [];
    for (const entry of file.entries) {
      const record = entry.kind === "record" ? ifWellFormed(() => readRecord(entry.bytes)) : undefined;
      // Set aside the records of the previous cluster's nodes, or those nodes would count as missing and be waited for.
      if (record !== undefined && isPersonal(record.body.kind) && record.writer !== node.nodeId) former.push(record);
      else stored.push(entry);
    }
    return { stored, former };
  }

  /**
   * Stops the services whose files are on a node of the previous cluster. The new cluster cannot wait for that node,
   * and would start them without their files.
   */
  #stopWithoutFiles(former: readonly Signed[]): void {
    const { host, log } = this.options;
    for (const { subject: service, body } of former) {
      if (body.kind !== "holding" || !hasWantedData(body)) continue;
      // On a busy machine, the search of a restored folder may still be under way.
      const here = host.view(service);
      if (here !== undefined && here.hasData !== false) continue;
      const size = this.changes.current(service)?.size;
      if (size === undefined || size.isStopped || !(isSingle(size) || hasAllReplicas(size, body))) continue;
      for (const stop of this.changes.resize(service, { ...size, isStopped: true })) {
        this.core.records.write(service, stop);
      }
      log(`${service} is stopped: its files are on another node of the previous cluster`);
    }
  }

  #members(): FleetMember[] {
    const { identity: { node }, name, link } = this.options;
    const alone = { id: node.nodeId, name, isLive: true, forMs: 0, startedAtMs: this.#startedAtMs };
    const nowMs = performance.now();
    return (link?.members() ?? [alone]).map((member) => ({ ...member, goneSinceMs: nowMs - member.forMs }));
  }

  async #exchange(peer: string, request: Uint8Array, done: (answer: Uint8Array | undefined) => void): Promise<void> {
    const answer = await this.link?.exchange(peer, request).catch(() => undefined);
    // Call `done` even if the session has stopped, because `FleetCore.handOver` runs after the stop and waits for its
    // exchanges to finish.
    done(this.#isStopped ? undefined : answer);
    this.#timer.setFor(performance.now());
  }

  #tick(): void {
    try {
      this.core.tick();
      this.options.onTick();
    } catch (error) {
      const { message } = toCellError(error);
      if (message !== this.#lastFailure) this.options.log(`error: reconciling the services: ${message}`);
      this.#lastFailure = message;
      return this.#timer.setFor(Math.max(this.core.nextAtMs, performance.now() + TICK_RETRY_MS));
    }
    this.#timer.setFor(this.core.nextAtMs);
  }
}
