import { existsSync, rmSync } from "node:fs";
import { KIB, SECOND, toCellError } from "../../../base/mod.ts";
import { storeSnapshotFile } from "../../../host/home/mod.ts";
import { connectAsCommand, saveSnapshot, STORE, type StoreClient } from "../../../store/client/mod.ts";
import type { SurveyedNode } from "./surveyed_node.ts";

/** A snapshot has the whole store, so the interval grows with its size. */
const BYTES_PER_MS = 128 * KIB / SECOND;

/** Keeps a current snapshot of the store in the writer's home, for as long as the writer has no member of it. */
export class StoreSnapshot implements AsyncDisposable {
  #client: StoreClient | undefined;
  /** The store's revision, rules and size limit at the last snapshot. A change of the last two has no revision. */
  #saved: string | undefined;
  /** The snapshot has all writes from before this time. */
  #completeAtMs: number | undefined;
  #dueMs = 0;
  #refusal: string | undefined;
  #isClosed = false;

  constructor(private readonly node: SurveyedNode) {}

  /** The home has all writes of the store from before this time; undefined until the store has answered. */
  get completeAtMs(): number | undefined {
    return this.#isElsewhere() ? this.#completeAtMs : Infinity;
  }

  /** See `ClusterBackupStatus.uncovered`. */
  omissions(): string[] {
    if (!this.#isElsewhere()) return [];
    if (this.#refusal !== undefined) return [`the keys of the store, whose rules refuse a snapshot: ${this.#refusal}`];
    return existsSync(storeSnapshotFile())
      ? []
      : [`the keys of the store, which have not reached ${this.node.cluster.name}`];
  }

  /** Saves the store if it has changed. Calls must not overlap. Throws like `saveSnapshot`. */
  async refresh(): Promise<void> {
    if (!this.#isElsewhere() && !existsSync(storeSnapshotFile())) return await this.#disconnect();
    if (performance.now() < this.#dueMs) return;
    try {
      this.#client ??= await connectAsCommand();
      await (this.#isClosed ? this.#disconnect() : this.#save(this.#client));
      this.#refusal = undefined;
    } catch (error) {
      const { code, message } = toCellError(error);
      await this.#disconnect();
      if (code === "PERMISSION_DENIED") this.#refusal = message;
      // The store was removed, and nothing can write to it.
      if (code === "NOT_FOUND") this.#completeAtMs = Date.now();
      else throw error;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    return this.#disconnect();
  }

  async #disconnect(): Promise<void> {
    const client = this.#client;
    this.#client = undefined;
    await client?.[Symbol.asyncDispose]();
  }

  async #save(client: StoreClient): Promise<void> {
    // A new member here has the keys only once it votes.
    if (this.#isDeployedHere() && await this.#votesHere(client)) return rmSync(storeSnapshotFile(), { force: true });
    const askedAtMs = Date.now();
    const { revision } = await client.range({ prefix: "", limit: 0 });
    const [rules, { bytes_max }] = await Promise.all([client.ask("rules"), client.ask("status")]);
    const stamp = JSON.stringify([revision, rules, bytes_max]);
    if (stamp !== this.#saved || !existsSync(storeSnapshotFile())) {
      const bytes = await saveSnapshot(client, storeSnapshotFile());
      this.#saved = stamp;
      this.#dueMs = performance.now() + bytes / BYTES_PER_MS;
    }
    this.#completeAtMs = askedAtMs;
  }

  async #votesHere(client: StoreClient): Promise<boolean> {
    return (await client.ask("members")).some(({ node, role }) =>
      node === this.node.cluster.name && role !== "learner"
    );
  }

  /** Whether this node has no member of a store that the cluster has, or had when the snapshot was saved. */
  #isElsewhere(): boolean {
    if (this.#isDeployedHere()) return false;
    const { cluster, fleet } = this.node;
    return cluster.network?.remoteNodes.hasInstance(STORE) === true || fleet.absenceOf(STORE) !== undefined ||
      existsSync(storeSnapshotFile());
  }

  #isDeployedHere(): boolean {
    return this.node.store.service(STORE) !== undefined;
  }
}
