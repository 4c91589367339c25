import { existsSync, rmSync } from "node:fs";
import { KIB, SECOND, toCellError } from "../../../base/mod.ts";
import { storeSnapshotFile } from "../../../host/home/mod.ts";
import { connectAsCommand, saveSnapshot, STORE, type StoreClient } from "../../../store/client/mod.ts";
import type { SurveyedNode } from "./surveyed_node.ts";

/** A snapshot has the whole store, so the interval grows with its size. */
const BYTES_PER_MS = 128 * KIB / SECOND;

/** A node's task in the backup. */
export type Role = "sole writer" | "writer" | "deputy";

/**
 * Keeps a current snapshot of the store in the writer's home, for as long as the writer has no member of it. A deputy always
 * needs one, because the files of its member are of no use to the restored writer.
 */
export class StoreSnapshot implements AsyncDisposable {
  #client: StoreClient | undefined;
  /** The store's revision, rules and size limit at the last snapshot. A change of the last two has no revision. */
  #saved: string | undefined;
  /** The snapshot has all writes from before this time. */
  #completeAtMs: number | undefined;
  #dueMs = 0;
  #refusal: string | undefined;
  #isClosed = false;

  constructor(private readonly node: SurveyedNode, private readonly role: Role) {}

  /** The home has all writes of the store from before this time; undefined until the store has answered. */
  get completeAtMs(): number | undefined {
    return this.#isElsewhere() ? this.#completeAtMs : Infinity;
  }

  /** When the home was last known to have all writes of the store, or 0. Undefined where no other node stores states. */
  get confirmedAtMs(): number | undefined {
    return this.role === "sole writer" ? undefined : this.#completeAtMs ?? 0;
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
    if (!this.#isElsewhere() && !existsSync(storeSnapshotFile())) {
      return await (this.role === "writer" && this.#isDeployedHere() ? this.#confirm() : this.#disconnect());
    }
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

  /** A member that is cut off cannot tell that its keys are outdated, but a read fails. */
  async #confirm(): Promise<void> {
    const askedAtMs = Date.now();
    try {
      this.#client ??= await connectAsCommand();
      await this.#client.range({ prefix: "", limit: 0 });
      this.#completeAtMs = askedAtMs;
      if (this.#isClosed) await this.#disconnect();
    } catch {
      await this.#disconnect();
    }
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
    const { cluster, fleet, store } = this.node;
    if (store.service(STORE) !== undefined) return this.role === "deputy";
    return cluster.network?.remoteNodes.hasInstance(STORE) === true || fleet.absenceOf(STORE) !== undefined ||
      existsSync(storeSnapshotFile());
  }

  #isDeployedHere(): boolean {
    return this.role !== "deputy" && this.node.store.service(STORE) !== undefined;
  }
}
