/** The agent's methods about the databases of a service's keys: part of `AgentMethods`. */
import type { DataFrame } from "./data_transfer_api.ts";

/** A key that has a database. */
export interface StoredKey {
  /** The key as JSON, which can hold any string. */
  keyJson: string;
  /** The size of its database, with the log. */
  bytes: number;
}

/** The result of restoring one key. */
export interface RestoredKey {
  node: string;
  /** The time of the backup's state. */
  time: Date;
  bytes: number;
  /** The folder on `node` with the database from before; null if there was none. */
  replaced: string | null;
}

/**
 * The agent's methods about single keys. All throw FAILED_PRECONDITION unless this node owns the service's data, and
 * NOT_FOUND for a key without a database. Results come as streams, which have no deadline.
 */
export interface KeysApi {
  /** Lists the keys in pages, in no particular order. */
  listKeys(service: string): AsyncGenerator<StoredKey[], void, void>; // @remote
  /** Like `pullDataAs`, for a folder with only this key's database. */
  pullKey(service: string, keyJson: string, at?: Date): AsyncGenerator<DataFrame, void, void>; // @remote
  /** Restores a key's database as of `at`, or else to the backup's newest state. */
  restoreKey(service: string, keyJson: string, at?: Date): AsyncGenerator<RestoredKey, void, void>; // @remote
  /** Deletes a key's database. The only item is the owner's name. */
  deleteKey(service: string, keyJson: string): AsyncGenerator<string, void, void>; // @remote
}
