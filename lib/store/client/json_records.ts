import { CellError } from "../../base/mod.ts";
import type { Value } from "../role_api.ts";
import type { StoreClient } from "./store_client.ts";

/** A record as it was read. A missing record has the revision 0. */
export interface RecordAtRevision<T> {
  readonly record: T | undefined;
  readonly revision: number;
}

/**
 * JSON records in the store, which several nodes change by compare-and-swap. It connects at the first request, and
 * again after a failed attempt or `close`. Every request throws like `connect` and `StoreClient.ask`.
 */
export class JsonRecords<T> implements Disposable {
  #client: Promise<StoreClient> | undefined;

  /** `timeoutMs` bounds each request. */
  constructor(private readonly connect: () => Promise<StoreClient>, private readonly timeoutMs: number) {}

  /** Reads a record. `parse` has to validate it, because a user can overwrite any key. */
  async read(key: string, parse: (value: Value) => T): Promise<RecordAtRevision<T>> {
    const client = await this.#connected();
    const item = await client.ask("read", { key }, this.timeoutMs);
    return item ? { record: parse(item.value), revision: item.mod_revision } : { record: undefined, revision: 0 };
  }

  /**
   * Writes a record if the key is still at `revision`, and returns its new revision. After undefined or an error, read
   * again: the change may be this very write, whose first answer was lost.
   */
  async swap(key: string, revision: number, record: T): Promise<number | undefined> {
    const client = await this.#connected();
    const answer = await client.ask("txn", {
      if: [{ key, mod_revision: revision }],
      then: [{ op: "write", key, value: JSON.stringify(record) }],
    }, this.timeoutMs);
    return answer.succeeded ? answer.revision : undefined;
  }

  /** Writes a record if the key has exactly `written`. */
  async replace(key: string, written: T, record: T): Promise<void> {
    const client = await this.#connected();
    await client.ask("txn", {
      if: [{ key, value: JSON.stringify(written) }],
      then: [{ op: "write", key, value: JSON.stringify(record) }],
    }, this.timeoutMs);
  }

  /** Whether a key exists, whatever it holds. */
  async has(key: string): Promise<boolean> {
    const client = await this.#connected();
    return await client.ask("read", { key }, this.timeoutMs) !== null;
  }

  /** Deletes a record, if it exists. */
  async delete(key: string): Promise<void> {
    const client = await this.#connected();
    await client.ask("delete", { key }, this.timeoutMs);
  }

  /** The store's id. Revisions of different stores cannot be compared. Throws UNAVAILABLE while the store starts. */
  async storeId(): Promise<string> {
    const client = await this.#connected();
    const { group } = await client.ask("identify", undefined, this.timeoutMs);
    if (group === undefined) throw new CellError("UNAVAILABLE", "the store is starting");
    return group;
  }

  /** Closes the connection in the background, also one that is still opening. */
  close(): void {
    // Ignore a connection error: the request that connected has thrown it.
    void this.#client?.then((client) => client.close()).catch(() => {});
    this.#client = undefined;
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #connected(): Promise<StoreClient> {
    const connecting = this.#client ??= this.connect();
    try {
      return await connecting;
    } catch (error) {
      if (this.#client === connecting) this.#client = undefined;
      throw error;
    }
  }
}
