import { answerWithin, CellError, SECOND } from "../../../base/mod.ts";

/** Before every part stands how long it is, as a big-endian number of 32 bits. */
export const PREFIX_BYTES = 4;
/** Whoever sends nothing for so long has gone, and what was received is thrown away. */
export const SILENCE_MS_MAX = 30 * SECOND;

const EMPTY = new Uint8Array(0);

/** How errors begin and end. */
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

  /** The length that stands before a part. Throws RESOURCE_EXHAUSTED for one that is longer than `bytesMax`. */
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

  /** A part of at most `bytesMax` bytes in memory. No more of it is allocated than has arrived. */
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

  /** Throws INVALID_ARGUMENT unless nothing is left. */
  async end(): Promise<void> {
    while (this.#chunk.length === 0) {
      const next = await this.#await();
      if (next === undefined) return;
      this.#chunk = next;
    }
    throw this.#wrong("there is more behind its last file");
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

  /** At least one and at most `bytesMax` bytes. */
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
