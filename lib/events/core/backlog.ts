import { MinHeap } from "../../base/mod.ts";
import type { Handling } from "../../schema/mod.ts";
import type { StoredEvent } from "./driver_interfaces.ts";
import { ShardMap, shardOf } from "./shard_map.ts";

/** A stored event in memory. */
export interface OpenEvent extends StoredEvent {
  readonly jobs: Job[];
  /** The number of the event's unfinished jobs. */
  open: number;
}

/** The delivery of one event to one handler. */
export interface Job {
  readonly event: OpenEvent;
  readonly backlog: Backlog;
  readonly key: string | null;
  readonly keyRule: string;
  /**
   * "new": not queued yet. "behind": waits for an earlier job with the same key or another key rule, on this node
   * or on a far one. "resting": waits for a retry.
   */
  state: "new" | "behind" | "ready" | "sent" | "resting" | "over";
  attempts: number;
  failures: number;
  /** Attempts that ended with the death of the instance. */
  crashes: number;
  /** The time of the retry, by the monotonic clock. Valid in the state "resting". */
  dueMs: number;
}

/** The unfinished jobs of one handler, in the order in which they may run. */
export class Backlog {
  /** All unfinished jobs, oldest first. */
  readonly jobs = new Set<Job>();
  /** The number of jobs in the state "sent", by `Consumer.id`. */
  readonly sent = new Map<string, number>();
  map = new ShardMap([], undefined);
  /** The revisions of the handler registry and of the peer channels from which `map` was computed. */
  mapStamp = "";
  /** The handler's options; undefined while no node declares the handler. */
  options: Handling | undefined;
  orphanedMs: number | undefined;
  /**
   * The number of requests to start the handler's sleeping service since it last had an instance. `wakeDueMs` is the
   * time of the next request.
   */
  wakes = 0;
  wakeDueMs = 0;
  /** By key: its jobs in order. Only the first may run. */
  readonly #lanes = new Map<string, Job[]>();
  /**
   * The jobs that may run once the earlier jobs with the same key are done. All their keys were derived by the rule
   * `#keyRule`.
   */
  readonly #admitted = new Set<Job>();
  #keyRule = "";
  /**
   * The jobs queued since the handler changed how it derives keys (its key rule), in order. Old and new keys cannot be
   * compared, so these jobs wait until `#admitted` is empty.
   */
  readonly #held = new Set<Job>();
  /** The ready jobs by target: the `Consumer.id` of the shard's owner for a job with a key, or else the `Side`. */
  #ready = new Map<string, MinHeap<Job>>();
  /** The jobs that are first of their key on this node, and wait for earlier events on a far node. */
  readonly #behindFar = new Set<Job>();

  constructor(readonly handler: string, private readonly isBehindFarNode: (job: Job) => boolean) {}

  /** Holds or frees the first job of each key, after the answers of `isBehindFarNode` have changed. */
  reviewFarKeys(): void {
    for (const [first] of this.#lanes.values()) {
      const isAffected = this.#behindFar.delete(first!) ? first!.state === "behind" : this.#mustWait(first!);
      if (isAffected) this.#makeReady(first!);
    }
  }

  /**
   * Queues a job behind the jobs that have the same key, or whose keys were derived by another rule. For a job that
   * another node has handed over, see `#insertAdopted`.
   */
  enqueue(job: Job): void {
    job.state = "behind";
    if (this.#held.size === 0 && this.#fits(job)) this.#admit(job);
    else this.#held.add(job);
  }

  /** Makes a job ready again after its retry delay, or after an instance has returned it. */
  resume(job: Job): void {
    if (job.key !== null && this.#lanes.get(job.key)?.[0] !== job) this.enqueue(job);
    else this.#makeReady(job);
  }

  hasFollower({ key }: Job): boolean {
    if (this.#held.size > 0) return true;
    return key !== null && (this.#lanes.get(key)?.length ?? 0) > 1;
  }

  /** Removes a job from the queue, and unblocks the jobs that waited for it. */
  leave(job: Job): void {
    this.#behindFar.delete(job);
    if (this.#admitted.delete(job)) this.#leaveLane(job);
    else this.#held.delete(job);
    for (const next of this.#held) {
      if (!this.#fits(next)) return;
      this.#held.delete(next);
      if (next.state === "behind") this.#admit(next);
    }
  }

  /** Installs a new shard map, and reassigns the ready jobs if the owners have changed. */
  remap(map: ShardMap): void {
    const isSame = map.signature === this.map.signature;
    this.map = map;
    if (isSame) return;
    const heaps = [...this.#ready.values()];
    this.#ready = new Map();
    for (const heap of heaps) for (const job of heap.items) if (job.state === "ready") this.#makeReady(job);
  }

  /**
   * Yields the oldest ready job for each target: the instance, or group of instances, that may run the job. Discards
   * queued jobs that are no longer ready.
   */
  *firsts(): Generator<[target: string, job: Job]> {
    for (const [target, heap] of this.#ready) {
      while (heap.first !== undefined && heap.first.state !== "ready") heap.removeFirst();
      if (heap.first !== undefined) yield [target, heap.first];
    }
  }

  /** Removes the job that `firsts` yielded for a target from the ready queue. */
  take(target: string): void {
    this.#ready.get(target)!.removeFirst();
  }

  #fits({ keyRule }: Job): boolean {
    return this.#admitted.size === 0 || keyRule === this.#keyRule;
  }

  #admit(job: Job): void {
    this.#admitted.add(job);
    this.#keyRule = job.keyRule;
    const lane = job.key === null ? undefined : this.#lanes.get(job.key);
    if (lane !== undefined) return job.event.sequence < 0 ? this.#insertAdopted(lane, job) : void lane.push(job);
    if (job.key !== null) this.#lanes.set(job.key, [job]);
    this.#makeReady(job);
  }

  /** Queues a job adopted from another node: after other adopted jobs, and before this node's own unstarted jobs. */
  #insertAdopted(lane: Job[], job: Job): void {
    const first = lane[0]!;
    const isUnstarted = first.state === "ready" && first.attempts === 0 && first.event.sequence > 0;
    if (isUnstarted || (first.state === "behind" && this.#behindFar.delete(first))) {
      first.state = "behind";
      lane.unshift(job);
      return this.#makeReady(job);
    }
    let low = 1;
    for (let high = lane.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (lane[middle]!.event.sequence < 0) low = middle + 1;
      else high = middle;
    }
    lane.splice(low, 0, job);
  }

  #leaveLane(job: Job): void {
    if (job.key === null) return;
    const lane = this.#lanes.get(job.key)!;
    if (lane[0] !== job) return void lane.splice(lane.lastIndexOf(job), 1);
    lane.shift();
    if (lane.length === 0) this.#lanes.delete(job.key);
    else if (lane[0]!.state === "behind") this.#makeReady(lane[0]!);
  }

  #mustWait(job: Job): boolean {
    return job.state === "ready" && this.isBehindFarNode(job);
  }

  #makeReady(job: Job): void {
    job.state = "ready";
    if (this.#mustWait(job)) {
      job.state = "behind";
      return void this.#behindFar.add(job);
    }
    const target = job.key === null ? this.map.sideOf(shardOf(job.event.id)) : this.map.ownerOfKey(job.key)?.id ?? "";
    const heap = this.#ready.getOrInsertComputed(
      target,
      () => new MinHeap((one, other) => one.event.sequence < other.event.sequence),
    );
    heap.add(job);
  }
}
