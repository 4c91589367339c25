import { CellError, MS, SECOND } from "../../../base/mod.ts";
import type { FleetCore } from "../../../fleet/core/mod.ts";
import { REQUEST_MS_MAX } from "../../../fleet/exactly_one/lease_renewer.ts";
import { type CopyPeer, Replica, type ReplicaPorts } from "../../../data/replication/mod.ts";
import type { PolicyKeys } from "../../../package/data_policy/mod.ts";
import { SimulatedDisk } from "../../../data/replication/testing/simulated_disk.ts";
import { type Copy, Ownership } from "../mod.ts";
import { withMistake } from "./mistakes.ts";
import { asOlder } from "./older_node.ts";
import { isOfKind, SERVICE } from "./releases.ts";
import { SimulatedLeases } from "./simulated_leases.ts";
import type { SimulatedNode } from "./simulated_node.ts";
import { SimulatedProcess } from "./simulated_process.ts";
import type { SimulatedStore } from "./simulated_store.ts";
import { SimulatedSupervisor } from "./simulated_supervisor.ts";

/** The time from an agent's start until its network is on and its records are loaded. */
const LOAD_MS_MAX = 1 * SECOND;
const SHUTDOWN_MS_MAX = 15 * SECOND;
/** The usual time of a message, and of an operation of the disk. */
const STEP_MS_MAX = 20 * MS;

type Way = "request" | "answer";

/** One agent from its start to its end. It wires the real cores as `DataLeases` and `DataNode` do, and decides nothing. */
export class AgentRun {
  readonly process: SimulatedProcess;
  readonly ownership: Ownership;
  readonly supervisor: SimulatedSupervisor;
  /** Undefined while the agent starts or stops. */
  core: FleetCore | undefined;
  readonly #leases: SimulatedLeases;
  readonly #copies = new Map<string, Copy & { readonly replica: Replica }>();
  readonly #loaded = Promise.withResolvers<void>();
  #settings: PolicyKeys | undefined;
  #hasDeparted = false;

  constructor(readonly node: SimulatedNode) {
    this.process = new SimulatedProcess(node.world.timeline);
    this.supervisor = new SimulatedSupervisor(this);
    this.#leases = new SimulatedLeases(this);
    this.ownership = new Ownership({
      leases: this.#leases,
      loneFences: {
        all: node.loneFences,
        set: (service, fence) =>
          void (fence === undefined ? node.loneFences.delete(service) : node.loneFences.set(service, fence)),
      },
      isAlone: () => !node.isOlder && node.world.nodes.length === 1,
      hasDeparted: () => this.#hasDeparted,
      placement: () => this.core?.placement,
      copies: () => this.#copies,
      hasTask: () => false,
      addCopy: () => void this.#pause().then(() => this.#addCopy()),
      requestReconcile: (service) => this.core?.requestReconcile(service),
    });
    if (node.platter.state !== undefined) this.#addCopy();
    this.process.after(node.world.random.integer(1, LOAD_MS_MAX), () => this.#loadRecords());
  }

  /** Returns the replica for a command or another node. Throws like `Ownership.assertCopied`. */
  replica(): Replica {
    if (!this.#copies.has(SERVICE)) this.ownership.assertCopied(SERVICE);
    return this.#addCopy();
  }

  /** Gives the data and then the lease up, as `cell down` does. */
  async end(): Promise<void> {
    this.core = undefined;
    this.node.member.crash();
    await this.ownership.releaseAll(() => this.supervisor.end(), SHUTDOWN_MS_MAX);
    this.#leases.want(SERVICE, false);
    this.supervisor.end();
    await this.process.sleep(REQUEST_MS_MAX);
  }

  /** Turns gossip and the fleet off, as on learning that this node was removed. */
  depart(): void {
    this.core = undefined;
    this.#hasDeparted = true;
    this.node.member.crash();
    this.ownership.review();
  }

  askStore<T>(handle: (store: SimulatedStore) => T): Promise<T> {
    const { world } = this.node;
    return this.#request((way) => world.reachesStore(this.node, way), () => handle(world.store));
  }

  #loadRecords(): void {
    const { ownership, supervisor, node: { member } } = this;
    let hasChanged = true;
    const askIsFree = (_service: string, done: (isFree: boolean) => void): void =>
      void this.askStore(({ key }) => key === undefined).then(done, () => done(false));
    member.parts = {
      host: supervisor,
      leases: Object.assign(ownership, { askIsFree }),
      heldBack: supervisor.isHeldBack ? [SERVICE] : [],
      onRecord: ({ body: { kind } }) => void (hasChanged ||= kind === "code" || kind === "size"),
      onTick: () => {
        if (!hasChanged || member.core.spreader.isListening) return;
        hasChanged = false;
        ownership.review();
      },
    };
    ownership.review();
    member.start();
    this.core = member.core;
    this.#loaded.resolve();
  }

  #addCopy(): Replica {
    const known = this.#copies.get(SERVICE);
    if (known !== undefined) return known.replica;
    const { platter, world, worker } = this.node;
    const check = (holds: boolean, violation: string): void => world.invariants.check(holds, violation);
    const disk = new SimulatedDisk(platter, { check, newId: () => world.newId() }, () => this.#pause());
    const ports = withMistake({ ...this.#replicaPorts(), disk }, world.options.mistake);
    const replica = new Replica(this.node.isOlder ? asOlder(ports, platter) : ports, worker?.isUp === true);
    const hasFiles = (): boolean => platter.rows.size > 0;
    const isRestored = (): boolean => this.node.isRestored;
    this.#copies.set(SERVICE, { folder: SERVICE, replica, disk, hasFiles, isRestored, isReplacing: () => false });
    this.ownership.review(SERVICE);
    void this.#loaded.promise.then(() => replica.run());
    return replica;
  }

  #replicaPorts(): Omit<ReplicaPorts, "disk"> {
    const { node, node: { world, clock }, process } = this;
    return {
      ...this.ownership.surroundingsOf(SERVICE),
      clock: { steadyMs: () => clock.nowMs, wallMs: () => clock.nowMs, wait: (...args) => process.wait(...args) },
      store: {
        read: () => this.askStore(({ stored }) => stored),
        swap: (revision, record) =>
          this.askStore((store) => {
            const swapped = store.swap(revision, record);
            world.invariants.checkCandidates(world);
            return swapped;
          }),
        replace: (written, record) =>
          this.askStore((store) => {
            if (Bun.deepEquals(store.stored.record, written)) store.swap(store.stored.revision, record);
            world.invariants.checkCandidates(world);
          }),
      },
      peer: (id) => ({
        open: (header) => this.#askFollower(id, (follower) => follower.open(header)),
        send: (message, order) => this.#askFollower(id, (follower) => follower.send(message, order)),
        point: () => this.#askFollower(id, (follower) => follower.point()),
        keepHistory: (checksum) => this.#askFollower(id, (follower) => follower.keepHistory(checksum)),
      }),
      settings: () => {
        const release = this.supervisor.isHeldBack ? undefined : node.deployed?.candidate ?? node.deployed?.active;
        if (release !== undefined && !isOfKind(release, "uncopied")) this.#settings = world.settingsOf(release);
        if (release === undefined || this.#settings !== undefined) return this.#settings;
        const copies = this.ownership.recoveryCopies(SERVICE);
        return copies === undefined ? undefined : { copies };
      },
      syncPermit: node.syncPermit,
      isDiskFull: () => false,
      isRunning: () => node.worker !== undefined,
      onOwner: () => () => this.#pause(),
      randomId: () => world.newId(),
      log: (line) => node.note(line),
    };
  }

  #askFollower<T>(id: string, handle: (follower: CopyPeer) => Promise<T>): Promise<T> {
    const { world } = this.node;
    const other = world.nodes.find(({ member }) => member.id === id)!;
    const isOpen = (way: Way): boolean =>
      way === "request" ? world.passes(this.node, other) : world.passes(other, this.node);
    return this.#request(isOpen, async () => {
      const { agent } = other;
      if (agent === undefined) throw new CellError("UNAVAILABLE", "its agent does not run");
      await agent.process.sleep(0);
      return await handle(agent.replica().follower);
    });
  }

  /** A request or its answer may be lost, and a request may arrive after its caller has given up. */
  #request<T>(isOpen: (way: Way) => boolean, handle: () => T | Promise<T>): Promise<T> {
    const { random, timeline, lossRate } = this.node.world;
    const passes = (way: Way): boolean => isOpen(way) && !random.withProbability(lossRate);
    const wayMs = (): number => random.integer(1, random.withProbability(lossRate) ? 2 * REQUEST_MS_MAX : STEP_MS_MAX);
    return new Promise((resolve, reject) => {
      let isAnswered = false;
      this.process.after(REQUEST_MS_MAX, () => isAnswered || reject(new CellError("UNAVAILABLE", "no answer")));
      timeline.after(wayMs(), async () => {
        if (!passes("request")) return;
        const answer = Promise.try(handle);
        await Promise.allSettled([answer]);
        if (passes("answer")) this.process.after(wayMs(), () => (isAnswered = true, resolve(answer)));
      });
    });
  }

  #pause(): Promise<void> {
    return this.process.sleep(this.node.world.random.integer(1, STEP_MS_MAX));
  }
}
