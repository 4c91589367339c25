import { MS } from "../../../base/mod.ts";
import { Random, Timeline } from "../../../base/sim/mod.ts";
import { needsOwnSync, type OwnerRecord, type StoredRecord } from "../owner_record.ts";
import { SimulatedNode } from "./simulated_node.ts";
import { isSafeFromTearing } from "./simulated_sync_permit.ts";

const TICK_MS = 200 * MS;

/** Classic mistakes of replication, which the simulation has to find. */
export const MISTAKES = [
  "a stale copy takes over",
  "the gate opens early",
  "a checkpoint is missed",
  "a follower answers before its sync",
  "a crashed owner goes on",
  "a damaged copy keeps its id",
  "a copy accepts an old epoch",
  "a swap does not compare",
  "a follower ignores the order",
  "a permit is not revoked",
] as const;

/** Nodes that run the real `Replica`, with a store, a lease and a placement that are simulated. */
export class World {
  readonly timeline = new Timeline();
  readonly random: Random;
  readonly nodes: SimulatedNode[];
  settings: { copies: number; minCopies?: number } = { copies: 3 };
  stored: StoredRecord = { store: "first", record: undefined, revision: 0 };
  lease = { fence: 0, untilMs: 0 };
  /** Every row that a caller has seen in an answer. */
  answered = new Set<string>();
  /** The share of ticks in which a worker gets a call. */
  callRate = 0.4;
  /** Whether the workers ask to put off their syncs. */
  isBusy = false;
  /** The share of messages that are lost, and that of those that are very late. */
  lossRate = 0;
  /** Each request takes so much longer. */
  delayMs = 0;
  /** The nodes that take themselves for chosen, whatever the hints say. Empty for a placement that works. */
  misplaced: readonly SimulatedNode[] = [];
  /** Called before and after each operation of a disk, and for each answer of the network. */
  onStep: (node: SimulatedNode) => void = () => {};
  #ids = 0;
  #violation: string | undefined;
  readonly #notes: string[] = [];

  constructor(seed: number, nodeCount: number, readonly mistake?: typeof MISTAKES[number]) {
    this.random = new Random(seed);
    this.nodes = ["ann", "bob", "cid", "dan"].slice(0, nodeCount).map((id) => new SimulatedNode(id, this));
    for (const node of this.nodes) node.startAgent();
    this.#tick();
  }

  get owner(): SimulatedNode | undefined {
    return this.nodes.find(({ replica }) => replica?.owner);
  }

  node(id: string): SimulatedNode {
    return this.nodes.find((node) => node.id === id)!;
  }

  newId(): string {
    return String(++this.#ids);
  }

  /** Returns the number of rows that were answered meanwhile. Throws when an invariant is broken. */
  async run(durationMs: number): Promise<number> {
    const before = this.answered.size;
    for (const endMs = this.timeline.now + durationMs; this.timeline.nextAt <= endMs;) {
      this.timeline.step();
      // All promises settle before the next event, so a seed always gives the same run.
      await new Promise(setImmediate);
      if (this.#violation !== undefined) throw new Error(`${this.#violation}\n${this.history()}`);
    }
    return this.answered.size - before;
  }

  swap(revision: number, record: OwnerRecord): number | undefined {
    if (revision !== this.stored.revision && this.mistake !== "a swap does not compare") return undefined;
    this.stored = { ...this.stored, record, revision: Number(this.newId()) };
    this.note(
      `store: epoch ${record.epoch} ${record.phase} by ${record.owner}: ${
        record.inSync.map(({ id, node }) => `${node} ${id}`)
      }`,
    );
    this.#checkCopies();
    return this.stored.revision;
  }

  check(holds: boolean, violation: string): void {
    if (!holds) this.#violation ??= `invariant: ${violation}`;
  }

  note(line: string): void {
    this.#notes.push(`${Math.round(this.timeline.now)} ${line}`);
  }

  history(): string {
    const states = this.nodes.map(({ id, platter, replica }) =>
      `${id} ${JSON.stringify(platter.state)} ${replica?.problem}`
    );
    return [...this.#notes.slice(-25), ...states].join("\n");
  }

  #tick(): void {
    const chosen = this.misplaced.length > 0 ? this.misplaced : [this.#placed()];
    for (const node of this.nodes) {
      node.replica?.place(chosen.includes(node) ? "chosen" : "elsewhere");
      node.tick();
    }
    this.#checkCopies();
    this.timeline.after(TICK_MS, () => this.#tick());
  }

  #placed(): SimulatedNode | undefined {
    const live = this.nodes.filter(({ replica }) => replica).sort((one, other) =>
      (other.replica!.hint?.epoch ?? 0) - (one.replica!.hint?.epoch ?? 0)
    );
    const withHint = (state: string): SimulatedNode | undefined =>
      live.find(({ replica }) => replica!.hint?.state === state);
    return withHint("owner") ?? withHint("ready") ?? withHint("detached") ?? live[0];
  }

  #checkCopies(): void {
    const { record, store } = this.stored;
    for (const { id, platter } of this.nodes) this.check(isSafeFromTearing(platter, record), `${id} can be torn`);
    if (record?.store !== store || this.nodes.some(({ platter }) => platter.state?.isForced)) return;
    for (const { id, node } of record.inSync) {
      const { state, synced, isDamaged } = this.node(node).platter;
      const mayLack = isDamaged || (id === record.owner && record.phase === "owned" && !needsOwnSync(record));
      if (state?.id === id && !mayLack) {
        this.check(this.answered.isSubsetOf(synced), `${node} is in sync, and lacks an answered write`);
      }
    }
  }
}
