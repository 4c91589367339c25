import { CellError } from "../../base/mod.ts";

/** Thrown if a bucket does not exist. */
export class MissingBucket extends CellError {}

/** An object in the storage's listing. */
export interface StoredObject {
  readonly name: string;
  /** When the object was stored, by the storage's own clock. Owners with the last release prune by it. */
  readonly storedAtMs: number;
}

/** The destination of a backup. Names are relative paths. Every method throws if the destination itself is missing. */
export interface Storage {
  /** Stores an object durably. A reader sees the whole object or none of it. */
  put(name: string, bytes: Uint8Array): Promise<void>;
  /** Returns an object, or undefined if it does not exist. */
  get(name: string): Promise<Uint8Array | undefined>;
  /** Whether an object exists, without downloading it. */
  has(name: string): Promise<boolean>;
  /** The objects at any depth below a folder, in no particular order. */
  list(folder: string): AsyncIterable<StoredObject>;
  /** Deletes an object. A missing object is not an error. */
  remove(name: string): Promise<void>;
}
