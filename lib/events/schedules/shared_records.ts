import { CellError, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import { AGENT_KEY_PREFIX, connectAsAgent, JsonRecords, STORE_TIMEOUT_MS } from "../../store/client/mod.ts";
import { handlerParts, type HandlerRegistry } from "../core/mod.ts";
import { askPeer, type EventCluster, type Questions, RECORD_COPY, type RecordCopy } from "../peers/mod.ts";
import type { ScheduleRecord } from "../schedule_core/mod.ts";
import type { ScheduleFile } from "./schedule_file.ts";

const REQUEST_MS_MAX = 4 * SECOND;
/**
 * The number of live members, chosen by lowest id, that get a copy of each schedule's record in addition to the nodes
 * of its service.
 */
const WITNESSES = 5;
/**
 * How long a newly started agent waits for absent members in a cluster without a Raft store. Their copies of the
 * schedule records may be newer than its own.
 */
const ARRIVAL_MS = 20 * SECOND;
/** The Raft store counts as removed when all members have been alive for this long and none runs it. */
const REMOVED_MS = 1 * MINUTE;

/** The highest valid version of a schedule's record. No real record reaches it, and adding 1 to it is still exact. */
const VERSION_MAX = 2 ** 48;

/** Whether the version in another node's copy is an integer within range. */
export function hasValidVersion({ version }: RecordCopy): boolean {
  return Number.isInteger(version) && version <= VERSION_MAX;
}

/** A schedule's record as it was read, with a compare-and-swap to replace it. */
export interface Reading {
  readonly record: ScheduleRecord | undefined;
  /**
   * Writes a new record. Returns false if another node has changed it since the read, or the store's connection was
   * closed. If it throws, the write may still have happened.
   */
  swap(record: ScheduleRecord): Promise<boolean>;
}

/**
 * Reads schedule records and updates them by compare-and-swap. If the cluster has a Raft store, the records are keys in
 * it. Otherwise the newest copy on the reachable nodes wins, and the node with the lowest id arbitrates between
 * writers. Each side of a partition then has its own record.
 */
export class SharedRecords {
  readonly #startedMs = performance.now();
  readonly #store = new JsonRecords<RecordCopy>(connectAsAgent, REQUEST_MS_MAX);
  /** Counts the calls of `close`, so that the swap of an earlier reading does not connect again. */
  #closings = 0;
  #storelessSinceMs: number | undefined;

  constructor(
    private readonly self: string,
    private readonly cluster: EventCluster,
    private readonly registry: HandlerRegistry,
    private readonly file: ScheduleFile,
  ) {}

  /** Reads a schedule's record. Throws if the cluster has a store and that store is unavailable. */
  async read(handler: string): Promise<Reading> {
    try {
      const reading = await this.#readStore(handler);
      this.#storelessSinceMs = undefined;
      return reading;
    } catch (error) {
      this.close();
      if (toCellError(error).code !== "NOT_FOUND") throw error;
    }
    return await this.#readCopies(handler);
  }

  /** Deletes a schedule's record from this node's cache and from the Raft store. Throws like `read`. */
  async delete(handler: string): Promise<void> {
    try {
      using store = new JsonRecords(connectAsAgent, STORE_TIMEOUT_MS);
      await store.delete(keyOf(handler));
    } catch (error) {
      if (toCellError(error).code !== "NOT_FOUND") throw error;
    }
    this.file.delete(handler);
  }

  close(): void {
    this.#closings++;
    this.#store.close();
  }

  async #readStore(handler: string): Promise<Reading> {
    const key = keyOf(handler);
    const closings = this.#closings;
    const { record: found, revision } = await this.#store.read(key, (value) => parseCopy(key, handler, value));
    const stored = found ?? await this.#newestCopy(handler);
    const own = this.file.confirmedCopyOf(handler);
    // Prefer this node's copy if it is newer, which happens after the Raft store was restored from a snapshot.
    const copy = own && own.version > (stored?.version ?? 0) ? own : stored;
    if (copy !== undefined) this.file.put({ ...copy, isInStore: true }, found !== undefined);
    const swap = async (record: ScheduleRecord): Promise<boolean> => {
      const next = { handler, version: (copy?.version ?? 0) + 1, isInStore: true, record };
      if (closings !== this.#closings || await this.#store.swap(key, revision, next) === undefined) return false;
      this.file.put(next, true);
      this.#spread(this.#peersOf(handler), next);
      return true;
    };
    return { record: copy?.record, swap };
  }

  async #readCopies(handler: string): Promise<Reading> {
    const link = this.cluster.link();
    const isWhole = link === "alone" || (link !== "away" && link.liveMembers().length + 1 >= link.memberIds().size);
    const nowMs = performance.now();
    this.#storelessSinceMs = isWhole ? this.#storelessSinceMs ?? nowMs : undefined;
    if (!isWhole && nowMs - this.#startedMs < ARRIVAL_MS) {
      throw new CellError("UNAVAILABLE", "this node has just started, and waits for the other members");
    }
    const copy = await this.#newestCopy(handler);
    if (copy?.isInStore && nowMs - (this.#storelessSinceMs ?? nowMs) < REMOVED_MS) {
      throw new CellError("UNAVAILABLE", "the Raft store does not answer");
    }
    if (copy !== undefined) this.file.offer(copy);
    const swap = async (record: ScheduleRecord): Promise<boolean> => {
      const next = { handler, version: (copy?.version ?? 0) + 1, isInStore: false, record };
      const nodes = [this.self, ...this.#peersOf(handler)].sort();
      let isTaken: boolean | undefined;
      while (isTaken === undefined) isTaken = await this.#offer(nodes.shift()!, next);
      if (isTaken) this.#spread(nodes, next);
      return isTaken;
    };
    return { record: copy?.record, swap };
  }

  async #newestCopy(handler: string): Promise<RecordCopy | undefined> {
    const theirs = (await this.askPeers(handler)).flatMap(({ copy }) => copy && hasValidVersion(copy) ? [copy] : []);
    return [this.file.copyOf(handler), ...theirs].flatMap((copy) => copy?.handler === handler ? copy : [])
      .sort((a, b) => b.version - a.version)[0];
  }

  /** Asks the live nodes that keep a copy of the record for that copy and their clock. Leaves out those that do not answer. */
  async askPeers(handler: string): Promise<(Questions["readSchedule"][1] & { name: string })[]> {
    const link = this.cluster.link();
    if (typeof link === "string") return [];
    const asking = this.#peersOf(handler).map(async (node) => {
      const answer = await askPeer(link, node, "readSchedule", handler, REQUEST_MS_MAX);
      return answer && { ...answer, name: link.nameOf(node) };
    });
    return (await Promise.all(asking)).filter((answer) => answer !== undefined);
  }

  #spread(nodes: readonly string[], copy: RecordCopy): void {
    for (const node of nodes) void this.#offer(node, copy);
  }

  /** Offers a copy to a node. Returns whether the node accepted it; undefined if the node does not answer. */
  async #offer(node: string, copy: RecordCopy): Promise<boolean | undefined> {
    if (node === this.self) return this.file.offer(copy);
    const link = this.cluster.link();
    return typeof link === "string" ? undefined : await askPeer(link, node, "offerSchedule", copy, REQUEST_MS_MAX);
  }

  #peersOf(handler: string): string[] {
    const link = this.cluster.link();
    const live = typeof link === "string" ? [] : link.liveMembers().map(({ id }) => id).sort();
    return live.filter((node, index) => index < WITNESSES || this.registry.handler(handler)?.nodes.includes(node));
  }
}

function keyOf(handler: string): string {
  return AGENT_KEY_PREFIX + handlerParts(handler).handler.replace(".", "/schedules/");
}

/** Parses the store's record of a handler's schedule. Throws DATA_LOSS if it is unusable. */
export function parseCopy(key: string, handler: string, value: unknown): RecordCopy {
  try {
    const copy = RECORD_COPY.decode(RECORD_COPY.encode(JSON.parse(String(value))));
    if (!hasValidVersion(copy)) throw new RangeError("its version is out of range");
    return { ...copy, handler };
  } catch (cause) {
    throw new CellError("DATA_LOSS", `the store's key ${key} was overwritten. Delete it`, { cause });
  }
}
