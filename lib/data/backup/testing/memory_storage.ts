import type { Storage, StoredObject } from "../storage.ts";

/** A storage whose objects and failures a test controls. */
export class MemoryStorage implements Storage {
  readonly objects = new Map<string, { bytes: Uint8Array; storedAtMs: number }>();
  putBytes = 0;
  /** The name of each object that was asked for. */
  readonly downloads: string[] = [];
  /** It may throw, or wait. */
  beforePut: (name: string) => unknown = () => {};

  names(folder: string): string[] {
    return [...this.objects.keys()].filter((name) => name.startsWith(`${folder}/`));
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    await this.beforePut(name);
    this.putBytes += bytes.length;
    this.objects.set(name, { bytes, storedAtMs: Date.now() });
  }

  get(name: string): Promise<Uint8Array | undefined> {
    this.downloads.push(name);
    return Promise.resolve(this.objects.get(name)?.bytes);
  }

  has(name: string): Promise<boolean> {
    return Promise.resolve(this.objects.has(name));
  }

  async *list(folder: string): AsyncGenerator<StoredObject> {
    yield* this.names(folder).reverse().map((name) => ({ name, storedAtMs: this.objects.get(name)!.storedAtMs }));
  }

  remove(name: string): Promise<void> {
    return Promise.resolve(void this.objects.delete(name));
  }
}
