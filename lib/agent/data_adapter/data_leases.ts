import { existsSync } from "node:fs";
import { CellError, hasCopies } from "../../base/mod.ts";
import { LeaseManager } from "../../cluster/fleet/exactly_one/mod.ts";
import type { CopyHint, Fleet } from "../../cluster/fleet/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import type { Replica } from "../../data/replication/mod.ts";
import { copiesFolder } from "../../host/home/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { LocalServices } from "../services/mod.ts";
import type { DataNode } from "./data_node.ts";

/** The parts of the agent that data replication uses. */
export interface DataOptions {
  readonly local: LocalServices;
  readonly cluster: Cluster;
  fleet(): Fleet;
  /** Decrypts the variables and secrets of a release. `sealed` is the hash of the encrypted settings. */
  openSettings(service: string, sealed: string): Readonly<Record<string, string>>;
  log(line: string): void;
}

/**
 * Wraps `LeaseManager` for services with replicated data (`[cell.data]`). Such a service's `Replica` decides whether
 * this node requests the lease, and the lease counts as held only once the node owns the data. The leases of other
 * services pass through unchanged.
 */
export class DataLeases {
  readonly manager: LeaseManager;
  /** The node's data replication; undefined until a service needs it. */
  node: DataNode | undefined;
  /** Whether the placement has chosen this node, by service. */
  readonly #chosen = new Map<string, boolean>();
  #isEnding = false;

  constructor(private readonly options: DataOptions) {
    const { cluster, fleet, log } = options;
    this.manager = new LeaseManager({
      node: () => cluster.name,
      absenceOf: (service) => fleet().absenceOf(service),
      fenceWithoutStore: (service) => this.node?.forcedFence(service),
      onChange: (service) => (this.#replica(service)?.wake(), fleet().requestReconcile(service)),
      log,
    });
    const load = (): Promise<DataNode> => this.load();
    cluster.answer({
      async *openCopy(_caller, service, header) {
        yield* (await load()).peers.open(service, header);
      },
      sendChanges: async (_caller, service, message) => await (await load()).peers.receive(service, message),
    });
  }

  /** Loads the replication code if this node stores copies of service data. Await it before `begin`. */
  async prepare(): Promise<void> {
    if (existsSync(copiesFolder())) await this.load();
  }

  async load(): Promise<DataNode> {
    if (this.node !== undefined) return this.node;
    const { DataNode } = await import("./data_node.ts");
    return this.node ??= outsideCalls(() =>
      new DataNode(this.options, this.manager, (service) => this.#apply(service))
    );
  }

  begin(): void {
    this.manager.begin();
    this.node?.begin();
  }

  assertPossible(service: string): Promise<void> {
    return this.manager.assertPossible(service);
  }

  want(service: string, isWanted: boolean): void {
    this.#chosen.set(service, isWanted);
    this.#apply(service);
  }

  /** Re-evaluates the lease of a service whose records have changed, or of all services. */
  review(service?: string): void {
    for (const name of service === undefined ? this.#chosen.keys() : [service]) this.#apply(name);
  }

  holds(service: string): boolean {
    return this.fenceOf(service) !== undefined;
  }

  /** Whether the placement wants no instance here, and this node has no lease. False before the first plan. */
  isUnwanted(service: string): boolean {
    return this.#chosen.get(service) === false && this.manager.isIdle(service);
  }

  /** Returns the fencing token for a worker that starts now; undefined if no worker may start on this node. */
  fenceOf(service: string): number | undefined {
    const replica = this.#replica(service);
    const mayRun = this.#hasCopies(service) ? replica?.mayRun : replica?.owner === undefined;
    return mayRun ? this.manager.fenceOf(service) : undefined;
  }

  problem(service: string): string | undefined {
    const problem = this.#hasCopies(service) ? this.#replica(service)?.problem : undefined;
    return problem === undefined
      ? this.manager.problem(service)
      : `${problem}. If no other node takes over: cell data takeover ${service}`;
  }

  copyOf(service: string): CopyHint | undefined {
    return this.#replica(service)?.hint;
  }

  isPreparing(service: string): boolean {
    return this.#hasCopies(service) && (this.#replica(service)?.isPreparing ?? true);
  }

  askIsFree(service: string, done: (isFree: boolean) => void): void {
    void outsideCalls(() => this.load().then((node) => node.isLeaseFree(service)).then(done, () => done(false)));
  }

  /** See `DataGateApi.syncData`. */
  sync(service: string, fence: number): Promise<void> {
    return this.#replica(service)?.sync(fence) ??
      Promise.reject(new CellError("FAILED_PRECONDITION", "this node has no copy of the data"));
  }

  /**
   * Like `LeaseManager.end`, but this node first sends the last writes of the data that it owns to the copies, for at
   * most `timeoutMs`.
   */
  async end(drain: (service: string) => void, drainAll: () => Promise<void>, timeoutMs: number): Promise<void> {
    this.#isEnding = true;
    if (this.node !== undefined) await this.node.releaseAll(drain, timeoutMs);
    await this.manager.end(drain, drainAll);
    this.node?.close();
  }

  /** See `LeaseManager.close`. */
  close(): void {
    this.manager.close();
    this.node?.close();
  }

  #replica(service: string): Replica | undefined {
    return this.node?.replica(service);
  }

  /**
   * Whether a service's data is replicated. While the cluster's records are not loaded, the local replica's state
   * decides.
   */
  #hasCopies(service: string): boolean {
    const fleet = this.options.fleet();
    if (fleet.session === undefined) return this.#replica(service)?.wantsLease === true;
    return hasCopies(fleet.desiredState(service)?.size.where ?? []);
  }

  /**
   * Tells the service's replica whether the placement has chosen this node, then requests or releases the lease to
   * match.
   */
  #apply(service: string): void {
    const [isCopied, replica] = [this.#hasCopies(service), this.#replica(service)];
    const isChosen = (isCopied && this.node?.holds.has(service)) || this.#chosen.get(service);
    if (isCopied && isChosen && replica === undefined) {
      return void this.load().then((node) => (node.add(service), this.#apply(service)));
    }
    if (!this.#isEnding && this.options.fleet().session !== undefined && (isChosen !== undefined || !isCopied)) {
      // Keep the data copies while a release without `[cell.data]` is on trial, since that release may still be undone.
      const isOnTrial = replica !== undefined && this.options.fleet().desiredState(service)?.code.phase === "rolling";
      replica?.place(isCopied && isChosen ? "chosen" : isCopied || isOnTrial ? "elsewhere" : "unused");
    }
    const wantsLease = isCopied || replica?.owner !== undefined ? replica?.wantsLease ?? isChosen : isChosen;
    if (wantsLease !== undefined) this.manager.want(service, wantsLease);
  }
}
