import { CellError, SECOND } from "../../../base/mod.ts";
import { dataPolicy } from "../../../package/data_policy/mod.ts";
import { isSame, type StoredRecord } from "../owner_record.ts";
import type { CopyMessage, CopyPeer, MessageOrder, ReplicaPorts } from "../ports.ts";
import { Replica } from "../replica.ts";
import { Platter, SimulatedDisk } from "./simulated_disk.ts";
import { SimulatedSyncPermit } from "./simulated_sync_permit.ts";
import type { World } from "./world.ts";

const LEASE_MS = 15 * SECOND;
const PERMIT_MS = 12 * SECOND;
const TIMEOUT_MS = 2 * SECOND;

/** A machine with its agent, its lease and its worker. */
export class SimulatedNode {
  platter = new Platter();
  isFit = true;
  /** False if the node gets leases, and has no room for a permit's file. */
  canWritePermit = true;
  /** By session, the order that the follower expects next. */
  readonly #expected = new Map<string, MessageOrder>();
  /** Undefined while the agent is dead. */
  replica: Replica | undefined;
  /** The nodes that its messages do not reach, and "store". */
  readonly cutFrom = new Set<string>();
  worker: { readonly fence: number } | undefined;
  #permit: { readonly fence: number; readonly untilMs: number } | undefined;
  /** Counts the runs of the agent. The timers of an earlier one never fire. */
  #run = 0;

  readonly syncPermit: SimulatedSyncPermit;

  constructor(readonly id: string, private readonly world: World) {
    this.syncPermit = new SimulatedSyncPermit(() => world.timeline.now, world.mistake === "a permit is not revoked");
  }

  startAgent(): void {
    this.killAgent();
    this.replica = new Replica(
      this.#ports(),
      this.worker !== undefined || this.world.mistake === "a crashed owner goes on",
    );
    void this.replica.run();
  }

  killAgent(): void {
    this.#run++;
    this.syncPermit.onAgentExit();
    this.replica = undefined;
  }

  cutPower(): void {
    this.killAgent();
    this.worker = this.#permit = undefined;
    this.platter.cutPower();
  }

  /** Renews the lease, starts or ends the worker, and lets it take a call. */
  tick(): void {
    const { world, replica } = this;
    const before = this.#fence;
    if (replica !== undefined) this.#keepLease(replica);
    if (this.#fence !== before) replica?.wake();
    const isDrained = replica?.mayRun === false && world.random.withProbability(0.5);
    if (this.worker?.fence !== this.#fence || isDrained) this.worker = undefined;
    if (replica?.mayRun && this.#fence !== undefined && !this.platter.isFull) this.worker ??= { fence: this.#fence };
    if (this.worker !== undefined && replica !== undefined && world.random.withProbability(world.callRate)) {
      void this.#call(replica, this.worker);
    }
  }

  get #fence(): number | undefined {
    return this.world.timeline.now < (this.#permit?.untilMs ?? 0) ? this.#permit!.fence : undefined;
  }

  #keepLease({ wantsLease }: Replica): void {
    const { world, world: { timeline: { now } }, platter: { state } } = this;
    const isOwn = world.lease.fence === this.#permit?.fence;
    if (!wantsLease && this.worker === undefined) {
      this.#permit = undefined;
      if (isOwn && !this.cutFrom.has("store")) world.lease.untilMs = 0;
    } else if (state?.isForced) this.#permit = { fence: state.fence, untilMs: now + PERMIT_MS };
    else if (!this.cutFrom.has("store") && (isOwn || now >= world.lease.untilMs)) {
      world.lease = { fence: world.lease.fence + (isOwn ? 0 : 100), untilMs: now + LEASE_MS };
      if (this.canWritePermit) this.#permit = { fence: world.lease.fence, untilMs: now + PERMIT_MS };
    }
  }

  /** Inserts a row, and answers with all rows. */
  async #call(replica: Replica, worker: { readonly fence: number }): Promise<void> {
    const { world, platter } = this;
    const seen = new Set(platter.rows.add(world.newId()));
    if (world.isBusy) this.syncPermit.onCommit(platter);
    const isCurrent = world.answered.isSubsetOf(seen);
    const synced = replica.sync(worker.fence).then(() => true, () => false);
    if (world.mistake !== "the gate opens early" && !await synced || this.worker !== worker) return;
    world.check(isCurrent, `${this.id} has answered without an answered write`);
    world.answered = world.answered.union(seen);
  }

  #ports(): ReplicaPorts {
    const { world, world: { timeline, random } } = this;
    const run = this.#run;
    const sleep = (ms: number): Promise<void> =>
      new Promise((resolve) => timeline.after(ms, () => run === this.#run && resolve()));
    const pause = (): Promise<void> => (world.onStep(this), sleep(random.integer(1, 20)));
    /** A request or its answer may be lost, and a request may arrive after its caller has given up. */
    const request = async <T>(to: string, handle: () => T | Promise<T>): Promise<T> => {
      const isLost = (): boolean => this.cutFrom.has(to) || random.withProbability(world.lossRate);
      const delayMs = world.delayMs + random.integer(1, random.withProbability(world.lossRate) ? 3 * TIMEOUT_MS : 20);
      const answer = new Promise<T>((resolve) =>
        isLost() || timeline.after(delayMs, () => resolve(Promise.try(handle)))
      );
      const result = await Promise.race([Promise.allSettled([answer]), sleep(TIMEOUT_MS)]);
      await pause();
      if (result === undefined || isLost()) throw new CellError("UNAVAILABLE", "no answer");
      return await answer;
    };
    const followerOn = (id: string): CopyPeer => {
      const follower = world.node(id).replica?.follower;
      if (follower === undefined) throw new CellError("UNAVAILABLE", "it is off");
      return follower;
    };
    return {
      clock: {
        steadyMs: () => timeline.now,
        wallMs: () => 0,
        wait: (ms, notifier, seen) => Promise.race([sleep(ms), notifier.after(seen)]),
      },
      store: {
        read: () => request("store", () => this.#asRead(world.stored)),
        swap: (revision, record) => request("store", () => world.swap(revision, record)),
        replace: (written, record) =>
          request(
            "store",
            () => void (isSame(world.stored.record, written) && world.swap(world.stored.revision, record)),
          ),
      },
      disk: new SimulatedDisk(this.platter, world, pause),
      syncPermit: this.syncPermit,
      peer: (id) => ({
        open: (header) =>
          request(
            id,
            () =>
              followerOn(id).open(
                world.mistake === "a copy accepts an old epoch"
                  ? { ...header, epoch: Math.max(header.epoch, world.node(id).platter.state?.epoch ?? 0) }
                  : header,
              ),
          ),
        send: (message, order) =>
          request(id, () => {
            const isIgnored = world.mistake === "a follower ignores the order";
            return followerOn(id).send(message, isIgnored ? this.#orderOfArrival(message) : order);
          }),
        // An owner that sees a later epoch here opens no session, which would hide that mistake.
        point: async () =>
          world.mistake === "a copy accepts an old epoch" ? undefined : await request(id, () => followerOn(id).point()),
        keepHistory: (checksum) => request(id, () => followerOn(id).keepHistory(checksum)),
      }),
      nodeId: () => this.id,
      nodeName: (id) => id,
      settings: () => world.settings,
      wantedNodes: (count) =>
        [...new Set([this.id, ...world.nodes.filter(({ replica }) => replica).map(({ id }) => id)])].slice(0, count),
      hasLiveCopy: (id) => (world.node(id).replica?.hint?.state ?? "behind") !== "behind",
      mayRunOn: (id) => world.node(id).isFit,
      isDiskFull: () => this.platter.isFull,
      fence: () => this.#fence,
      // The simulation in `lib/agent/ownership` covers reservations, which need the real lease and placement.
      policy: (keys, situation) => ({ ...dataPolicy(keys, situation), reservedFor: undefined }),
      successor: () => undefined,
      reportedEpoch: () => 0,
      leaseState: () => this.#fence === undefined ? "none" : "enforced",
      hasCopyElsewhere: () => world.nodes.some((node) => node !== this && node.platter.state?.role === "follower"),
      isOnlyMember: () => false,
      isLeaseIdle: () => this.#permit === undefined,
      isRunning: () => this.worker !== undefined,
      onOwner: () => pause,
      onChange() {},
      randomId: () => world.newId(),
      log: (line) => world.note(`${this.id}: ${line}`),
    };
  }

  #asRead(stored: StoredRecord): StoredRecord {
    const { record } = stored;
    const id = this.platter.state?.id;
    if (
      this.world.mistake !== "a stale copy takes over" || !record || !id || record.inSync.some((copy) => copy.id === id)
    ) return stored;
    return { ...stored, record: { ...record, inSync: [...record.inSync, { id, node: this.id }] } };
  }

  /** Numbers a message as it arrives, so that its follower accepts it whatever was lost or has overtaken it. */
  #orderOfArrival({ session, checksum }: CopyMessage): MessageOrder {
    const order = this.#expected.get(session) ?? { number: 0, base: "" };
    this.#expected.set(session, { number: order.number + 1, base: checksum || order.base });
    return order;
  }
}
