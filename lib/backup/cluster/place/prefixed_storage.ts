import { CellError } from "../../../base/mod.ts";
import type { Storage, StoredObject } from "../../../data/backup/mod.ts";

/** No part begins with a dot, so a name cannot leave its folder. */
const OBJECT_NAME = /^\w[\w.-]*(?:\/\w[\w.-]*)*$/;

/** One folder of another storage. `beforeChange` runs before each write and deletion, and throws to refuse it. */
export class PrefixedStorage implements Storage {
  constructor(
    private readonly storage: Storage,
    private readonly folder: string,
    private readonly beforeChange: () => Promise<void>,
  ) {}

  async put(name: string, bytes: Uint8Array): Promise<void> {
    await this.beforeChange();
    await this.storage.put(this.#outer(name), bytes);
  }

  async get(name: string): Promise<Uint8Array | undefined> {
    return await this.storage.get(this.#outer(name));
  }

  async has(name: string): Promise<boolean> {
    return await this.storage.has(this.#outer(name));
  }

  async *list(folder: string): AsyncGenerator<StoredObject> {
    for await (const { name, storedAtMs } of this.storage.list(this.#outer(folder))) {
      // Other programs leave names such as .DS_Store, or markers of folders.
      if (OBJECT_NAME.test(name)) yield { name: name.slice(this.folder.length + 1), storedAtMs };
    }
  }

  async remove(name: string): Promise<void> {
    await this.beforeChange();
    await this.storage.remove(this.#outer(name));
  }

  #outer(name: string): string {
    const outer = `${this.folder}/${name}`;
    if (OBJECT_NAME.test(outer)) return outer;
    throw new CellError("INVALID_ARGUMENT", `${JSON.stringify(outer)} is no name of an object`);
  }
}
