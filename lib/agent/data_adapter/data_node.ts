import { join } from "node:path";
import { CellError, hasCopies, orElse } from "../../base/mod.ts";
import type { LeaseManager } from "../../cluster/fleet/exactly_one/mod.ts";
import { finishReplacement } from "../../data/backup/mod.ts";
import type { Capture } from "../../data/capture/mod.ts";
import { FolderCopy } from "../../data/copy/mod.ts";
import { type OwnerRecord, Replica, type ReplicaPorts } from "../../data/replication/mod.ts";
import { checkDataDisk, copiesFolder, dataDirectory, home, isServiceName, PermitFile } from "../../host/home/mod.ts";
import { namesIfReadable } from "../../host/sys/mod.ts";
import { type DataSettings, dataSettings, packageManifest } from "../../project/package/mod.ts";
import { currentCall, outsideCalls } from "../../rpc/mod.ts";
import type { DataApi, NodeDataStatus } from "../../service/agent_api/mod.ts";
import { hasFullDisk } from "../health/mod.ts";
import { CopyPeers } from "./copy_peers.ts";
import { DataHolds } from "./data_holds.ts";
import type { DataOptions } from "./data_leases.ts";
import { dataWarnings, type LocalCopy, nodeDataStatus } from "./data_status.ts";
import { RaftRecords } from "./raft_records.ts";
import { Transfers } from "./transfers.ts";

const CLOCK: ReplicaPorts["clock"] = {
  steadyMs: () => performance.now(),
  wallMs: () => Date.now(),
  wait: (ms, notifier, seen) => notifier.after(seen, undefined, ms),
};

/** A service's data while this node owns it. */
export interface OwnedData extends Pick<OwnerRecord, "dataId" | "epoch"> {
  readonly service: string;
  readonly folder: string;
  readonly capture: Capture;
  readonly ended: AbortSignal;
  settings(): DataSettings;
  /** Whether old generations of the backup may be deleted; see `BackupSource`. */
  mayPrune(): boolean;
  /**
   * Stops the service and runs `work` on its data folder, which then has no SQLite `-wal` files; see
   * `Replica.replaceFiles`. This `OwnedData` is no longer valid afterwards.
   */
  replaceFiles(work: () => Promise<void>): Promise<void>;
}

/** Manages this node's copies of service data. */
export class DataNode implements DataApi {
  readonly peers: CopyPeers;
  readonly transfers: Transfers;
  readonly holds: DataHolds;
  readonly #copies = new Map<string, LocalCopy>();
  readonly #records = new RaftRecords();

  /** `onChange` is called when a replica may need to request or release its lease. */
  constructor(
    private readonly options: DataOptions,
    private readonly leases: LeaseManager,
    private readonly onChange: (service: string) => void,
  ) {
    this.transfers = new Transfers(options);
    this.holds = new DataHolds(options.fleet, this.transfers, onChange);
    this.peers = new CopyPeers(
      options.cluster,
      (service) => (this.#copies.get(service) ?? this.#required(service)).replica.follower,
    );
  }

  /** Resumes the copies that exist in the home. */
  begin(): void {
    for (const service of namesIfReadable(copiesFolder()).filter(isServiceName)) this.add(service);
  }

  replica(service: string): Replica | undefined {
    return this.#copies.get(service)?.replica;
  }

  /**
   * Returns the fencing token of a data copy that runs without the Raft store after a forced takeover; otherwise
   * undefined.
   */
  forcedFence(service: string): number | undefined {
    const state = this.#copies.get(service)?.disk.state;
    return state?.isForced ? state.fence : undefined;
  }

  /** See `RaftRecords.isLeaseFree`. */
  isLeaseFree(service: string): Promise<boolean> {
    return this.#records.isLeaseFree(service);
  }

  /** Returns the copy of a service, and creates it in memory if there is none. Changes no file. */
  add(service: string): LocalCopy {
    const known = this.#copies.get(service);
    if (known !== undefined) return known;
    const folder = join(home(), "data", service);
    const log = (line: string): void => this.options.log(line.replace(/^(?:warn: |error: )?/, `$&${service}: `));
    const settings = this.#settingsOf(service);
    const metaFolder = join(copiesFolder(), service);
    const disk = new FolderCopy({
      folder,
      metaFolder,
      prepareFolder: () => (checkDataDisk(service), dataDirectory(service), finishReplacement({ folder, metaFolder })),
      exclude: () => settings()?.exclude ?? [],
      log,
    });
    const ports = { ...this.#portsOf(service), disk, isDiskFull: () => hasFullDisk(folder), settings, log };
    const replica = new Replica(ports, hasLeasedWorker(service));
    const backup = () => this.transfers.backupStatus(service);
    const copy = { service, folder, disk, replica, settings, backup, nodeName: (id: string) => this.#nodeName(id) };
    this.#copies.set(service, copy);
    this.onChange(service);
    void outsideCalls(() => this.options.fleet().loaded().then(() => replica.run()));
    return copy;
  }

  /** Ends the copy of a removed service, and deletes the store's record of its data. The caller then deletes the files. */
  async drop(service: string, timeoutMs: number): Promise<void> {
    const replica = this.replica(service);
    await replica?.leave(timeoutMs);
    replica?.close();
    this.#copies.delete(service);
    this.onChange(service);
    this.options.fleet().requestReconcile(service);
    await this.#records.delete(service);
  }

  /** Throws FAILED_PRECONDITION if a worker of this package would write to a copy without replicating its writes. */
  beforeStart(service: string, sha256: string): void {
    const { disk, replica, folder } = this.#copies.get(service) ?? {};
    if (
      disk?.state === undefined || disk.state.role === "detached" || dataSettings(packageManifest(sha256)) !== undefined
    ) return;
    if (replica!.owner !== undefined) {
      const why = "its data is still being copied, and this release has no [cell.data]";
      throw new CellError("FAILED_PRECONDITION", `${why}. If an older cell has deployed it: cell rollback ${service}`);
    }
    if (disk.state.role !== "released" && disk.isIntact() && namesIfReadable(folder!).length > 1) {
      const advice =
        `Deploy it with [cell.data], or on the node that owned the data. To start without files here, move ${folder} away`;
      throw new CellError("FAILED_PRECONDITION", `this node has a copy of its data, which may be outdated. ${advice}`);
    }
    disk.detach();
    replica!.wake();
  }

  async dataStatus(service: string): Promise<NodeDataStatus> {
    await this.options.fleet().informed();
    return await nodeDataStatus(this.options.cluster.name, this.#required(service));
  }

  holdData(service: string): AsyncGenerator<boolean, void, void> {
    return this.holds.hold(service, this.#required(service).replica, currentCall()!.signal);
  }

  takeOverData(service: string, epoch: number, fence: number): Promise<void> {
    if (![epoch, fence].every((number) => Number.isSafeInteger(2 * number) && Number.isInteger(number))) {
      throw new CellError("INVALID_ARGUMENT", `expected whole numbers, found ${epoch} and ${fence}`);
    }
    return this.#required(service).replica.takeOver({ epoch, fence });
  }

  /** Returns the warnings of `cell health` about this node's copies of service data. */
  problems(): string[] {
    return [...this.#copies.values()].flatMap((copy) => dataWarnings(copy).map((line) => `${copy.service}: ${line}`));
  }

  /** Stops the workers of all services whose data this node owns, and replicates their last writes. */
  async releaseAll(drain: (service: string) => void, timeoutMs: number): Promise<void> {
    await Promise.all([...this.#copies.values()].map(({ service, replica }) => {
      if (replica.owner !== undefined) drain(service);
      return replica.leave(timeoutMs);
    }));
    await this.transfers.lastUploads;
  }

  close(): void {
    for (const { replica } of this.#copies.values()) replica.close();
    this.#records.close();
  }

  #required(service: string): LocalCopy {
    if (hasCopies(this.options.fleet().desiredState(service)?.size.where ?? [])) return this.add(service);
    throw new CellError("NOT_FOUND", `the cluster keeps no service ${service} with [cell.data] in its cell.toml`);
  }

  #portsOf(service: string): Omit<ReplicaPorts, "disk" | "isDiskFull" | "settings" | "log"> {
    const { leases, options: { local: { supervisor }, fleet } } = this;
    let [nodeId, published] = ["", ""];
    return {
      clock: CLOCK,
      store: this.#records.of(service),
      // Fall back to the last known id: `fleet().session` is undefined while the agent starts or stops.
      nodeId: () => nodeId = fleet().session?.core.self.id ?? nodeId,
      nodeName: (id) => this.#nodeName(id),
      peer: (node) => this.peers.of(service, node),
      wantedNodes: (count, current) =>
        fleet().session?.core.spreader.isListening === false && fleet().desiredState(service)
          ? fleet().copyNodes(service, count, current)
          : current,
      hasLiveCopy: (node) => {
        const report = fleet().plan(service)?.reports.get(node);
        return report?.isFresh === true && (report.status.copy?.state ?? "behind") !== "behind";
      },
      mayRunOn: (node) => fleet().mayRunOn(service, node),
      fence: () => leases.fenceOf(service),
      isLeaseIdle: () => leases.isIdle(service),
      isRunning: () =>
        supervisor.core.instances().some(({ id, pid }) => id.service === service && pid !== undefined) ||
        supervisor.tasks.has(service) || hasLeasedWorker(service),
      onOwner: (capture, record) => this.#onOwner(service, capture, record),
      onChange: () => {
        const replica = this.replica(service);
        // A replica that `drop` has removed may still call this while it finishes its last operation.
        if (replica === undefined) return;
        const { hint, mayRun, wantsLease, problem, isPreparing, owner } = replica;
        const state = JSON.stringify([hint, mayRun, wantsLease, problem, isPreparing, owner === undefined]);
        if (state === published) return;
        published = state;
        this.onChange(service);
        fleet().requestReconcile(service);
      },
      randomId: () => crypto.randomUUID(),
    };
  }

  #onOwner(service: string, capture: Capture, { dataId, epoch }: OwnerRecord): () => Promise<void> {
    const { folder, replica, settings } = this.#copies.get(service)!;
    const ending = new AbortController();
    const replaceFiles = (work: () => Promise<void>): Promise<void> => replica.replaceFiles(work);
    const endBackup = this.transfers.onOwner({
      mayPrune: () => !this.holds.has(service),
      service,
      folder,
      capture,
      dataId,
      epoch,
      ended: ending.signal,
      settings: () => settings()!,
      replaceFiles,
    });
    return () => endBackup().finally(() => ending.abort());
  }

  /**
   * Returns a getter for the settings of the newest release that had `[cell.data]`. Every write reads them, so they are
   * cached.
   */
  #settingsOf(service: string): () => DataSettings | undefined {
    let read: { sha256?: string; settings?: DataSettings | undefined } = {};
    return () => {
      const sha256 = this.options.local.supervisor.deployed.get(service)?.releases.at(-1)?.package;
      if (sha256 !== undefined && sha256 !== read.sha256) {
        read = orElse(() => ({ sha256, settings: dataSettings(packageManifest(sha256)) ?? read.settings }), read);
      }
      return read.settings;
    };
  }

  #nodeName(id: string): string {
    return this.options.fleet().nodes().find((node) => node.id === id)?.name ?? id.slice(0, 8);
  }
}

/**
 * Whether a worker of the service is alive, even one that this agent did not start. A worker holds its permit's lock
 * until it exits.
 */
function hasLeasedWorker(service: string): boolean {
  const file = PermitFile.open(service);
  try {
    return file !== undefined && !file.tryLock();
  } finally {
    file?.close();
  }
}
