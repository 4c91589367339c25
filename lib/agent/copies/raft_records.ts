import { CellError, SECOND, toCellError } from "../../base/mod.ts";
import type { OwnerRecord, RecordStore } from "../../data/replication/mod.ts";
import { AGENT_KEY_PREFIX, connectAsAgent, isSilence, JsonRecords } from "../../store/client/mod.ts";

const REQUEST_MS_MAX = 2 * SECOND;

/** The data records of all services in the Raft store. Every request throws UNAVAILABLE if no store answers. */
export class RaftRecords {
  readonly #records = new JsonRecords<OwnerRecord>(() => connectAsAgent().catch(throwUnavailable), REQUEST_MS_MAX);

  of(service: string): RecordStore {
    const key = keyOf(service);
    return {
      read: async () => {
        const reading = await answered(this.#records.read(key, (value) => parseRecord(key, value)));
        // Read the store's id after the ownership record. If the store is replaced in between, the id differs from
        // the record's `store`, so the record is treated as possibly outdated.
        return { ...reading, store: await answered(this.#records.storeId()) };
      },
      swap: (revision, record) => answered(this.#records.swap(key, revision, record)),
      replace: (written, record) => answered(this.#records.replace(key, written, record)),
    };
  }

  /** Whether no node has a service's lease. */
  async isLeaseFree(service: string): Promise<boolean> {
    return !await answered(this.#records.has(AGENT_KEY_PREFIX + service));
  }

  /**
   * Deletes a removed service's `OwnerRecord`, so that a later service of the same name does not wait for the old data.
   */
  delete(service: string): Promise<void> {
    return answered(this.#records.delete(keyOf(service)));
  }

  close(): void {
    this.#records.close();
  }
}

/** Awaits a request, and reports each way in which the store can be silent as UNAVAILABLE. */
function answered<T>(request: Promise<T>): Promise<T> {
  return request.catch((error: unknown) => isSilence(error) ? throwUnavailable(error) : Promise.reject(error));
}

function throwUnavailable(cause: unknown): never {
  throw new CellError("UNAVAILABLE", toCellError(cause).message, { cause });
}

function keyOf(service: string): string {
  return `${AGENT_KEY_PREFIX}${service}/data`;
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
