/** An entry of a listing. */
export interface StoredObject {
  readonly name: string;
  /** By the storage's own clock. */
  readonly storedAtMs: number;
}

/** The place of a backup. Names are relative paths. Every method throws if the place itself is missing. */
export interface Storage {
  /** Durable when it resolves. A reader sees the whole object or none. */
  put(name: string, bytes: Uint8Array): Promise<void>;
  /** Undefined if there is no such object. */
  get(name: string): Promise<Uint8Array | undefined>;
  /** The objects at any depth below a folder, in no particular order. */
  list(folder: string): AsyncIterable<StoredObject>;
  /** A missing object is no error. */
  remove(name: string): Promise<void>;
}
