import {
  CellError,
  holdsWithin,
  LEASE_MS,
  Notifier,
  SECOND,
  succeeds,
  toCellError,
  withReason,
} from "../../base/mod.ts";
import { hungDiskOf, PermitFile } from "../../host/home/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { AGENT_KEY_PREFIX, connectAsAgent, isSilence, STORE, type StoreClient } from "../../store/client/mod.ts";
import { bootMs } from "../../host/sys/mod.ts";
import type { AskedLease, Exemption, LeaseState } from "../core/mod.ts";
import { storedMachineLease } from "./last_stall_file.ts";
import type { MachineLease } from "./machine_lease.ts";
import { WorkerPermitFile } from "./worker_permit_file.ts";
import { askStore } from "./lease_store_requests.ts";
import { LeaseRenewer, type StoreReply, type StoreRequest } from "./lease_renewer.ts";

/** How long an exiting agent waits for the store to revoke its leases. The next agent releases any that remain. */
const RELEASE_MS_MAX = 2 * SECOND;
const NO_STORE = "the cluster has no Raft store that runs. `cell deploy consensus --instances 3` makes one";

/** The dependencies of `LeaseManager`. */
export interface LeaseManagerOptions {
  /** This node's name. */
  node(): string;
  /** Returns a message that names the absent nodes for which a service waits; undefined if it is not waiting. */
  absenceOf(service: string): string | undefined;
  askedLease(service: string): AskedLease;
  /** Called when `holds` or `problem` changes for a service. */
  onChange(service: string): void;
  log(line: string): void;
}

interface Entry {
  readonly renewer: LeaseRenewer;
  readonly slot: WorkerPermitFile;
  timer?: Timer;
  /** The service's fencing token and lease problem when `onChange` was last called. */
  fence?: number | undefined;
  problem?: string | undefined;
}

/** Drives a `LeaseRenewer` for each `exactly-one` service that this node is to run, or still runs. */
export class LeaseManager {
  readonly #entries = new Map<string, Entry>();
  readonly #stepped = new Notifier();
  #client: Promise<StoreClient> | undefined;
  readonly #machineLease: MachineLease;
  #isEnding = false;
  /** Whether the agent is about to execute another binary. */
  #isRestarting = false;

  constructor(private readonly options: LeaseManagerOptions) {
    this.#machineLease = storedMachineLease(options.log);
  }

  /** Resumes lease renewal for the workers that the previous agent left running. */
  begin(): void {
    for (const service of PermitFile.services()) {
      if (!this.#entries.has(service)) this.#step(service, this.#add(service));
    }
  }

  /** Throws FAILED_PRECONDITION unless the cluster has a store, and this agent may use it. A store without a majority passes. */
  async assertPossible(service: string): Promise<void> {
    try {
      await askStore(await this.#connected(), { kind: "look" }, { service, node: this.options.node() });
    } catch (thrown) {
      const error = toCellError(thrown);
      if (error.code !== "NOT_FOUND" && isSilence(error)) return;
      throw withReason(
        new CellError("FAILED_PRECONDITION", `running exactly one instance of ${service}: ${this.#reasonOf(error)}`),
        isSilence(error) ? { kind: "no-store" } : undefined,
      );
    }
  }

  /** Sets whether placement has chosen this node, and so whether to acquire the lease. */
  want(service: string, isWanted: boolean): void {
    const entry = this.#entries.get(service);
    if (this.#isEnding || (entry?.renewer.isWanted ?? false) === isWanted) return;
    const wanted = entry ?? this.#add(service);
    wanted.renewer.isWanted = isWanted;
    this.#schedule(service, wanted, 0);
  }

  /** See `LeaseRenewer.exempt`. Call it after `want`. */
  exempt(service: string, exemption: Exemption | undefined): void {
    const entry = this.#entries.get(service);
    if (entry === undefined) return;
    // A lapsing lease has no periodic step that would notice a deleted permit. This call precedes each worker's start.
    if (exemption?.letsLapse) succeeds(() => entry.slot.restore());
    if (entry.renewer.exempt(exemption, bootMs())) this.#schedule(service, entry, 0);
  }

  leaseState(service: string): LeaseState {
    return this.#entries.get(service)?.renewer.stateAt(bootMs()) ?? "none";
  }

  holds(service: string): boolean {
    return this.fenceOf(service) !== undefined;
  }

  /** Whether this node neither wants the lease, nor has it, nor is giving it back. */
  isIdle(service: string): boolean {
    return !this.#entries.has(service);
  }

  /** Returns the fencing token for a worker that starts now, or undefined if no worker may start. */
  fenceOf(service: string): number | undefined {
    return this.#entries.get(service)?.renewer.fenceAt(bootMs());
  }

  /**
   * Returns why this node lacks a service's lease although placement has chosen it to run the service; undefined if no
   * problem is known.
   */
  problem(service: string): string | undefined {
    const renewer = this.#entries.get(service)?.renewer;
    if (renewer === undefined || !renewer.isWanted || this.holds(service)) return undefined;
    if (renewer.failure !== undefined) return renewer.failure;
    if (renewer.hasPermit) return "it was not renewed in time. The store or this machine may be overloaded";
    return renewer.otherOwner === undefined ? undefined : `the lease of ${renewer.otherOwner} has not ended yet`;
  }

  /**
   * Drains the workers and releases the leases when the agent exits. `drain` stops the worker of one leased service,
   * and `drainAll` all other workers. The leases are released in between, because `drainAll` also stops this node's
   * store member.
   */
  async end(drain: (service: string) => void, drainAll: () => Promise<void>): Promise<void> {
    const services = [...this.#entries.keys()];
    for (const service of services) this.want(service, false);
    this.#isEnding = true;
    services.forEach(drain);
    if (services.length > 0) await this.#released();
    await drainAll();
    await this.#released();
    this.close();
  }

  /** Renews this node's leases at once. Resolves when each lease is renewed or lost, or after `timeoutMs`. */
  async renewAll(timeoutMs: number): Promise<void> {
    for (const [service, entry] of this.#entries) {
      entry.renewer.renewEarly(bootMs());
      this.#schedule(service, entry, 0);
    }
    const isOwed = ({ renewer }: Entry): boolean => renewer.owesRenewal || renewer.isLengthening;
    await this.#until(() => !this.#entries.values().some(isOwed), timeoutMs);
  }

  /** Like `renewAll`, with the longest leases, so that a slow restart of the agent moves no data. `resume` ends that. */
  async beforeRestart(timeoutMs: number): Promise<void> {
    this.#isRestarting = true;
    for (const { renewer } of this.#entries.values()) renewer.askedMs = LEASE_MS;
    await this.renewAll(timeoutMs);
  }

  /** Call it if the restart has failed. */
  resume(): void {
    this.#isRestarting = false;
  }

  /**
   * Writes each lease's last renewal into its permit file. Call it before the agent executes another binary, because an
   * earlier version reads only the file's content.
   */
  persistPermits(): void {
    for (const { slot } of this.#entries.values()) slot.persist();
  }

  /** Stops, and leaves the leases and their workers to the next agent. */
  close(): void {
    this.#isEnding = true;
    for (const [service, entry] of this.#entries) this.#drop(service, entry);
    this.#disconnect();
  }

  #released(): Promise<void> {
    return this.#until(() => this.#entries.size === 0, RELEASE_MS_MAX);
  }

  async #until(holds: () => boolean, timeoutMs: number): Promise<void> {
    await holdsWithin(timeoutMs, holds, { changed: this.#stepped });
  }

  #add(service: string): Entry {
    const slot = new WorkerPermitFile(service);
    const entry = { renewer: new LeaseRenewer(slot, slot.inherit()), slot };
    this.#entries.set(service, entry);
    return entry;
  }

  #drop(service: string, entry: Entry): void {
    clearTimeout(entry.timer);
    entry.slot.close();
    this.#entries.delete(service);
  }

  #step(service: string, entry: Entry): void {
    const { renewer } = entry;
    const nowMs = bootMs();
    entry.slot.restore();
    const asked = this.#isRestarting ? LEASE_MS : this.options.askedLease(service);
    renewer.askedMs = this.#machineLease.lengthOf(asked, renewer.isExempt, Date.now());
    const disk = hungDiskOf(service);
    renewer.isWorkerStuck = disk !== undefined && disk.doubt === undefined;
    const request = renewer.next(nowMs);
    if (request !== undefined) void this.#send(service, entry, request);
    if (renewer.isOver) this.#drop(service, entry);
    else this.#schedule(service, entry, renewer.nextAtMs(nowMs) - nowMs);
    if (this.#entries.size === 0) this.#disconnect();
    this.#stepped.notify();
    this.#tell(service, entry);
  }

  #schedule(service: string, entry: Entry, inMs: number): void {
    clearTimeout(entry.timer);
    if (inMs === Infinity) return;
    entry.timer = outsideCalls(() =>
      setTimeout(() => this.#guarded(service, entry), Math.max(0, Math.ceil(inMs))).unref()
    );
  }

  /** Runs a step and logs any error, so that a disk failure does not crash the agent. */
  #guarded(service: string, entry: Entry, reply?: StoreReply): void {
    if (this.#entries.get(service) !== entry) return;
    try {
      if (reply !== undefined) this.#onStall(entry.renewer.onReply(reply, bootMs()));
      this.#step(service, entry);
    } catch (error) {
      this.options.log(`error: ${service}: keeping its lease: ${toCellError(error).message}`);
      this.#schedule(service, entry, SECOND);
    }
  }

  #onStall(stallMs: number): void {
    const leaseMs = this.#machineLease.onStall(stallMs, Date.now());
    if (leaseMs === undefined) return;
    this.options.log(
      `warn: a renewal was ${(stallMs / SECOND).toFixed(1)} s late, so this node's data now fails over after ` +
        `${leaseMs / SECOND} s. Each day without a stall takes a second off`,
    );
  }

  async #send(service: string, entry: Entry, request: StoreRequest): Promise<void> {
    const reply = await this.#connected()
      .then((client) => askStore(client, request, { service, node: this.options.node() }))
      .catch((error): StoreReply => ({ failure: this.#reasonOf(toCellError(error)) }));
    this.#guarded(service, entry, reply);
  }

  #tell(service: string, entry: Entry): void {
    const fence = this.fenceOf(service);
    const problem = this.problem(service);
    if (fence === entry.fence && problem === entry.problem) return;
    const lease = entry.renewer.isExempt ? "needs no lease" : "has the lease";
    if (fence !== undefined) this.options.log(`${service}: this node ${lease}, with fence ${fence}`);
    else if (problem !== undefined) this.options.log(`${service}: no lease: ${problem}`);
    entry.fence = fence;
    entry.problem = problem;
    this.options.onChange(service);
  }

  #connected(): Promise<StoreClient> {
    return this.#client ??= outsideCalls(connectAsAgent).catch((error) => {
      this.#client = undefined;
      throw error;
    });
  }

  #disconnect(): void {
    void this.#client?.then((client) => client.close()).catch(() => {});
    this.#client = undefined;
  }

  #reasonOf(error: CellError): string {
    if (error.code === "NOT_FOUND" && isSilence(error)) return NO_STORE;
    if (isSilence(error)) {
      const absence = this.options.absenceOf(STORE);
      const why = absence === undefined ? ". See cell consensus members" : `: ${absence}`;
      return `no majority of the Raft store answers, so nothing takes over${why}`;
    }
    if (error.code !== "PERMISSION_DENIED") return error.message;
    const advice = `cell call consensus set_rule prefix=${AGENT_KEY_PREFIX} caller=nucleus access=write`;
    return `the Raft store refuses: ${error.message}. If its rules keep the agents out: ${advice}`;
  }
}
