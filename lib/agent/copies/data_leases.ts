import { existsSync } from "node:fs";
import { join } from "node:path";
import { CellError, holdsWithin, pollWithin, SECOND } from "../../base/mod.ts";
import { LeaseManager } from "../../fleet/exactly_one/mod.ts";
import type { CopyHint } from "../../fleet/mod.ts";
import {
  copiesFolder,
  formatInstanceId,
  type HungDisk,
  hungDiskAt,
  hungDiskOf,
  socketFile,
  uncopiedFolder,
} from "../../host/home/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { type Copy, Ownership } from "../ownership/mod.ts";
import { statsOf } from "../process/mod.ts";
import type { DataNode } from "./data_node.ts";
import type { DataOptions } from "./data_options.ts";
import { LoneFenceFile } from "./lone_fence_file.ts";
import { LongCalls } from "./long_calls.ts";

const NO_COPIES: ReadonlyMap<string, Copy> = new Map();
/** How long a join waits for the leases. The joining node waits 10 s for its answer. */
const JOIN_MS_MAX = 6 * SECOND;

/** Runs `Ownership` on this agent's fleet, leases and copies. */
export class DataLeases extends Ownership {
  readonly manager: LeaseManager;
  /** The node's data replication; undefined until a service needs it. */
  node: DataNode | undefined;
  readonly #longCalls = new LongCalls(async (service) => {
    const up = this.options.local.supervisor.core.instancesOf(service).filter(({ upSince }) => upSince !== undefined);
    const stats = await Promise.all(up.map(({ id }) => statsOf(socketFile(formatInstanceId(id)))));
    return Math.max(0, ...stats.map(({ longestCallMs = 0 }) => longestCallMs));
  });

  constructor(private readonly options: DataOptions) {
    const { cluster, fleet, log } = options;
    const leases: LeaseManager = new LeaseManager({
      node: () => cluster.name,
      absenceOf: (service) => fleet().absenceOf(service),
      askedLease: (service) => this.askedLease(service),
      onChange: (service) => this.onLeaseChange(service),
      log,
    });
    super({
      leases,
      loneFences: new LoneFenceFile(log),
      isAlone: () => cluster.isAlone,
      hasDeparted: () => cluster.network === undefined && ["left", "removed"].includes(cluster.condition.state),
      placement: () => fleet().placement,
      copies: () => this.node?.copies ?? NO_COPIES,
      hasTask: (service) => options.local.supervisor.tasks.has(service),
      addCopy: (service) => void this.load().then((node) => hungStateOf(service) ?? node.add(service)),
      requestReconcile: (service) => fleet().requestReconcile(service),
    });
    this.manager = leases;
    cluster.beforeJoin = () => this.#prepareJoin();
    const load = (): Promise<DataNode> => this.load();
    cluster.answer({
      async *openCopyAs(_caller, service, header, _format, digests) {
        yield* (await load()).peers.open(service, header, digests);
      },
      async *openCopyAfter(_caller, service, header, _format, digests, failovers) {
        yield* (await load()).peers.open(service, { ...header, failovers }, digests);
      },
      async copyPoint(_caller, service) {
        const point = await (await load()).peers.followerOf(service).point();
        return point === undefined ? [] : [point];
      },
      keepCopyHistory: async (_caller, service, checksum) =>
        await (await load()).peers.followerOf(service).keepHistory(checksum),
      sendPiece: async (_caller, service, message, number, base) =>
        await (await load()).peers.receive(service, message, { number, base }),
    });
  }

  override review(service?: string): void {
    super.review(service);
    this.node?.wake(service);
  }

  override isInUse(service: string): boolean {
    return this.#longCalls.isBusy(service, performance.now()) || super.isInUse(service);
  }

  /** Loads the replication code if this node stores copies of service data. Await it before `begin`. */
  async prepare(): Promise<void> {
    if (hungDiskAt(copiesFolder()) || existsSync(copiesFolder()) || existsSync(uncopiedFolder())) await this.load();
  }

  async load(): Promise<DataNode> {
    if (this.node !== undefined) return this.node;
    const { DataNode } = await import("./data_node.ts");
    return this.node ??= outsideCalls(() => new DataNode(this.options, this));
  }

  begin(): void {
    this.manager.begin();
    this.node?.begin();
    void this.#followMembership();
    void this.#followBackup();
  }

  override copyOf(service: string): CopyHint | undefined {
    // Without a hint, placement would take this node for the first owner, and wait for it.
    if (hungStateOf(service) && this.isCopied(service)) return { epoch: 0, state: "behind" };
    const hint = super.copyOf(service);
    return hint?.state === "ready" && this.options.awaitsImage(service) ? { ...hint, state: "behind" } : hint;
  }

  assertPossible(service: string): Promise<void> {
    return this.manager.assertPossible(service);
  }

  /** Like `sync`, for a worker whose outputs wait for the answer. See `OutputHolds`. */
  confirm(service: string, fence: number): ReturnType<Ownership["sync"]> {
    const sync = () => this.sync(service, fence);
    return this.node?.transfers.outputHolds.after(service, sync) ?? sync();
  }

  /** See `TaskLeases.startWait`. */
  startWait(service: string, sha256: string): Promise<unknown> | undefined {
    return hungDiskOf(service)?.doubt ?? this.node?.startWait(service, sha256) ??
      this.options.restoreWait(service, sha256);
  }

  /** See `TaskLeases.restorePoint`. */
  async restorePoint(service: string): Promise<Date | undefined> {
    return await this.node?.transfers.restorePoint(service);
  }

  askIsFree(service: string, done: (isFree: boolean) => void): void {
    void outsideCalls(() => this.load().then((node) => node.isLeaseFree(service)).then(done, () => done(false)));
  }

  /**
   * Like `LeaseManager.end`, but this node first sends the last writes of the data that it owns to the copies, for at
   * most `timeoutMs`.
   */
  async end(drain: (service: string) => void, drainAll: () => Promise<void>, timeoutMs: number): Promise<void> {
    await this.releaseAll(drain, timeoutMs);
    await this.node?.transfers.lastUploads;
    await this.manager.end(drain, drainAll);
    await Promise.all([this.node?.uncopied.end(), this.node?.events.end()]);
    this.node?.close();
  }

  /** See `LeaseManager.close`. */
  close(): void {
    this.manager.close();
    this.node?.close();
  }

  /** A node without a backup loads none of its code. */
  async #followBackup(): Promise<void> {
    const { stepped: changed, ended: signal } = this.options.fleet();
    await this.options.fleet().informed();
    const hasBackup = await holdsWithin(Infinity, () => this.options.places().isOn, { changed, signal });
    if (hasBackup) (await this.load()).followBackup();
  }

  async #followMembership(): Promise<void> {
    const { cluster } = this.options;
    const waiting = { changed: cluster.changed, signal: this.options.fleet().ended };
    while (!waiting.signal.aborted) {
      const { isAlone } = cluster;
      if (await holdsWithin(Infinity, () => cluster.isAlone !== isAlone, waiting)) this.review();
    }
  }

  async #prepareJoin(): Promise<Disposable> {
    const pending = this.beginJoin();
    const obstacle = await pollWithin(JOIN_MS_MAX, () => pending.prepare(), (found) => found === undefined);
    if (obstacle === undefined) return pending;
    pending[Symbol.dispose]();
    throw new CellError("FAILED_PRECONDITION", `joining: ${obstacle}`);
  }
}

/** Returns the disk on which the state of a service's copy hangs. The service has no replica meanwhile. */
function hungStateOf(service: string): HungDisk | undefined {
  return hungDiskAt(join(copiesFolder(), service));
}
