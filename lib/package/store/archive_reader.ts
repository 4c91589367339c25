import { answerWithin, CellError, SECOND } from "../../base/mod.ts";

/** The size of the length prefix of each part, a big-endian 32-bit number. */
export const PREFIX_BYTES = 4;
/** The idle timeout of a transfer, after which the received data is discarded. */
export const SILENCE_MS_MAX = 30 * SECOND;

const EMPTY = new Uint8Array(0);

/** The texts that begin and end the reader's error messages. */
export interface ArchivePurpose {
  readonly attempt: string;
  readonly advice: string;
}

const STORING: ArchivePurpose = { attempt: "storing a package that was sent", advice: "Send it again." };

/** Reads the parts of an archive from chunks of any size. */
export class ArchiveReader implements AsyncDisposable {
  readonly #source: AsyncIterator<Uint8Array>;
  #chunk: Uint8Array = EMPTY;

  constructor(
    archive: AsyncIterable<Uint8Array>,
    private readonly silenceMsMax = SILENCE_MS_MAX,
    private readonly purpose = STORING,
  ) {
    this.#source = archive[Symbol.asyncIterator]();
  }

  /** Reads a part's length prefix. Throws RESOURCE_EXHAUSTED if it exceeds `bytesMax`. */
  async length(name: string, bytesMax: number): Promise<number> {
    const prefix = new Uint8Array(PREFIX_BYTES);
    await this.#fill(`the length of ${name}`, prefix);
    const byteCount = new DataView(prefix.buffer).getUint32(0);
    if (byteCount <= bytesMax) return byteCount;
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `${this.purpose.attempt}: ${name} has ${byteCount} bytes, and at most ${bytesMax} may follow`,
    );
  }

  /** Reads a part of at most `bytesMax` bytes into memory. Memory is allocated only as the data arrives. */
  async whole(name: string, bytesMax: number): Promise<Uint8Array> {
    const chunks: Uint8Array[] = [];
    for await (const chunk of this.chunks(name, await this.length(name, bytesMax))) chunks.push(chunk);
    return Buffer.concat(chunks);
  }

  /** A part's bytes as they arrive. */
  async *chunks(name: string, byteCount: number): AsyncGenerator<Uint8Array, void, void> {
    for (let left = byteCount; left > 0;) {
      const chunk = await this.#next(name, left);
      left -= chunk.length;
      yield chunk;
    }
  }

  /** Throws INVALID_ARGUMENT if the archive has trailing data. */
  async end(): Promise<void> {
    while (this.#chunk.length === 0) {
      const next = await this.#await();
      if (next === undefined) return;
      this.#chunk = next;
    }
    throw this.#wrong("extra data follows its last file");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#source.return?.();
  }

  async #fill(name: string, target: Uint8Array): Promise<void> {
    for (let at = 0; at < target.length;) {
      const chunk = await this.#next(name, target.length - at);
      target.set(chunk, at);
      at += chunk.length;
    }
  }

  /** Reads between one and `bytesMax` bytes. */
  async #next(name: string, bytesMax: number): Promise<Uint8Array> {
    while (this.#chunk.length === 0) {
      const next = await this.#await();
      if (next === undefined) throw this.#wrong(`it ends within ${name}`);
      this.#chunk = next;
    }
    const taken = this.#chunk.subarray(0, bytesMax);
    this.#chunk = this.#chunk.subarray(taken.length);
    return taken;
  }

  async #await(): Promise<Uint8Array | undefined> {
    const next = await answerWithin(this.#source.next(), this.silenceMsMax, () => {
      const message = `${this.purpose.attempt}: nothing came for ${this.silenceMsMax / SECOND} s`;
      throw new CellError("DEADLINE_EXCEEDED", message);
    });
    return next.done === true ? undefined : next.value;
  }

  #wrong(why: string): CellError {
    const { attempt, advice } = this.purpose;
    return new CellError("INVALID_ARGUMENT", `${attempt}: ${why}. ${advice}`);
  }
}
