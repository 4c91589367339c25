import { CellError, SECOND, toCellError } from "../../base/mod.ts";
import { connectStore, KEY_PREFIX } from "../../cluster/fleet/exactly_one/mod.ts";
import type { OwnerRecord, RecordStore } from "../../data/replication/mod.ts";
import { isSilence, type StoreClient } from "../../store/client/mod.ts";

const REQUEST_MS_MAX = 2 * SECOND;

/**
 * Accesses the data records of all services in the Raft store over one client. They share the leases' key prefix, so
 * one access rule covers both.
 */
export class RaftRecords {
  #client: Promise<StoreClient> | undefined;

  of(service: string): RecordStore {
    const key = keyOf(service);
    return {
      read: () =>
        this.#ask(async (client) => {
          const item = await client.ask("read", { key }, REQUEST_MS_MAX);
          // Read the store's id after the ownership record. If the store is replaced in between, the id differs from
          // the record's `store`, so the record is treated as possibly outdated.
          const { group } = await client.ask("identify", undefined, REQUEST_MS_MAX);
          if (group === undefined) throw new CellError("UNAVAILABLE", "the store is starting");
          return {
            store: group,
            record: item ? parseRecord(key, item.value) : undefined,
            revision: item?.mod_revision ?? 0,
          };
        }),
      swap: (revision, record) =>
        this.#ask(async (client) => {
          const answer = await client.ask("txn", {
            if: [revision === 0 ? { key, exists: false } : { key, mod_revision: revision }],
            then: [{ op: "write", key, value: JSON.stringify(record) }],
          }, REQUEST_MS_MAX);
          return answer.succeeded ? answer.revision : undefined;
        }),
    };
  }

  /** Whether no node has a service's lease. Throws UNAVAILABLE if the store does not answer. */
  async isLeaseFree(service: string): Promise<boolean> {
    return !await this.#ask((client) => client.ask("read", { key: KEY_PREFIX + service }, REQUEST_MS_MAX));
  }

  /**
   * Deletes a removed service's `OwnerRecord`, so that a later service of the same name does not wait for the old data.
   */
  async delete(service: string): Promise<void> {
    await this.#ask((client) => client.ask("delete", { key: keyOf(service) }, REQUEST_MS_MAX));
  }

  close(): void {
    void this.#client?.then((client) => client.close()).catch(() => {});
    this.#client = undefined;
  }

  /** Runs `work` with the Raft store's client. Throws UNAVAILABLE if the store does not answer. */
  async #ask<T>(work: (client: StoreClient) => Promise<T>): Promise<T> {
    const client = await (this.#client ??= connectStore()).catch((cause: unknown) => {
      this.#client = undefined;
      throw new CellError("UNAVAILABLE", toCellError(cause).message, { cause });
    });
    return await work(client).catch((cause: unknown) => {
      throw isSilence(cause) ? new CellError("UNAVAILABLE", toCellError(cause).message, { cause }) : cause;
    });
  }
}

function keyOf(service: string): string {
  return `${KEY_PREFIX}${service}/data`;
}

/** Parses the value of a data record in the store. Throws DATA_LOSS if a field is missing or out of range. */
export function parseRecord(key: string, value: unknown): OwnerRecord {
  try {
    const record = JSON.parse(String(value)) as OwnerRecord;
    const texts = [record.store, record.dataId, record.owner, ...record.inSync.flatMap(({ id, node }) => [id, node])];
    const isValid = texts.every((text) => typeof text === "string") &&
      [record.epoch, record.history].every((count) => Number.isSafeInteger(count) && count >= 0) &&
      [record.isComplete, record.hasUnprotected].every((flag) => typeof flag === "boolean") &&
      ["owned", "released", "detached"].includes(record.phase) && ["new", "takeover", null].includes(record.waiver);
    if (isValid) return record;
  } catch {
    // Ignore the parse error, and throw the error below, which names the damaged key.
  }
  throw new CellError("DATA_LOSS", `the store's key ${key} was overwritten. Delete it, then run cell data takeover`);
}
