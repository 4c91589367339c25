import { type FileHandle, open, rename } from "node:fs/promises";
import { dirname } from "node:path";
import { readRange } from "./blobs.ts";

/** A file that grows at its end, with the digest of its bytes so far. */
export class PartialBlob implements AsyncDisposable {
  #hasher = new Bun.CryptoHasher("sha256");
  #size = 0;

  private constructor(private readonly path: string, private readonly file: FileHandle) {}

  /** Opens or creates the file, and hashes the bytes that it has. */
  static async open(path: string): Promise<PartialBlob> {
    await using opening = new AsyncDisposableStack();
    const blob = opening.use(new PartialBlob(path, await open(path, "a", 0o600)));
    for await (const chunk of readRange(path)) blob.#count(chunk);
    opening.move();
    return blob;
  }

  get size(): number {
    return this.#size;
  }

  get digest(): string {
    return `sha256:${this.#hasher.copy().digest("hex")}`;
  }

  async append(chunk: Uint8Array): Promise<void> {
    for (let at = 0; at < chunk.length;) at += (await this.file.write(chunk, at)).bytesWritten;
    this.#count(chunk);
  }

  async clear(): Promise<void> {
    await this.file.truncate(0);
    this.#hasher = new Bun.CryptoHasher("sha256");
    this.#size = 0;
  }

  /** Renames the file, so that it survives a power failure under its new name. */
  async moveTo(path: string): Promise<void> {
    await this.file.datasync();
    await rename(this.path, path);
    await using folder = await open(dirname(path));
    await folder.sync();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.file.close();
  }

  #count(chunk: Uint8Array): void {
    this.#hasher.update(chunk);
    this.#size += chunk.length;
  }
}
