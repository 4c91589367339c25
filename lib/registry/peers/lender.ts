import { answerWithin, CellError, MIB, SECOND, toCellError } from "../../base/mod.ts";

/** A lender that sends nothing for so long has gone. */
const LENDER_SILENCE_MS_MAX = 15 * SECOND;

/** Another machine that offers the items of `lendItem`. Nothing that it sends is believed. */
export interface Lender {
  /** For people: "node pi", "peer 192.0.2.7:9046". */
  readonly name: string;
  /** The bytes of an item. Throws NOT_FOUND if the lender has none. It ends soon after `signal` aborts. */
  open(item: string, signal: AbortSignal): AsyncIterable<Uint8Array>;
}

/** The bytes of an item as they arrive. Throws DEADLINE_EXCEEDED when the lender falls silent, and the signal's reason. */
export async function* borrowItem(
  lender: Lender,
  item: string,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void, void> {
  const ended = new AbortController();
  const chunks = lender.open(item, AbortSignal.any([signal, ended.signal]))[Symbol.asyncIterator]();
  try {
    for (;;) {
      signal.throwIfAborted();
      const { done, value } = await answerWithin(chunks.next(), LENDER_SILENCE_MS_MAX, () => {
        throw new CellError("DEADLINE_EXCEEDED", `nothing came for ${LENDER_SILENCE_MS_MAX / SECOND} s`);
      });
      signal.throwIfAborted();
      if (done) return;
      yield value;
    }
  } finally {
    ended.abort();
    await chunks.return?.();
  }
}

/** A whole item; undefined if the lender has none. Throws as `borrowInto`. */
export async function borrowWhole(
  lender: Lender,
  item: string,
  bytesMax: number,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  const chunks: Uint8Array[] = [];
  return await borrowInto((chunk) => chunks.push(chunk), lender, item, bytesMax, signal)
    ? Buffer.concat(chunks)
    : undefined;
}

/** Gives each chunk of an item to `take`. False if the lender has none. Throws RESOURCE_EXHAUSTED beyond `bytesMax`, and as `borrowItem`. */
export async function borrowInto(
  take: (chunk: Uint8Array) => unknown,
  lender: Lender,
  item: string,
  bytesMax: number,
  signal: AbortSignal,
): Promise<boolean> {
  let totalBytes = 0;
  try {
    for await (const chunk of borrowItem(lender, item, signal)) {
      totalBytes += chunk.length;
      if (totalBytes > bytesMax) {
        const limit = bytesMax % MIB === 0 ? `${bytesMax / MIB} MiB` : `${bytesMax} bytes`;
        throw new CellError("RESOURCE_EXHAUSTED", `it sends more than the limit of ${limit}`);
      }
      take(chunk);
    }
    return true;
  } catch (error) {
    // A node of an earlier version has no registry.
    if (["NOT_FOUND", "UNIMPLEMENTED"].includes(toCellError(error).code)) return false;
    throw error;
  }
}
