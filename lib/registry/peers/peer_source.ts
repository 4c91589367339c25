import { answerWithin, CellError, MIB, SECOND, toCellError } from "../../base/mod.ts";

/** The idle timeout for a peer. */
const PEER_SILENCE_MS_MAX = 15 * SECOND;

/** Another machine that offers the items of `serveItem`. Everything that it sends is untrusted. */
export interface PeerSource {
  /** The peer's name in messages, such as "node pi" or "peer 192.0.2.7:9046". */
  readonly name: string;
  /** Streams an item. Throws NOT_FOUND if the peer does not have it. Ends soon after `signal` aborts. */
  open(item: string, signal: AbortSignal): AsyncIterable<Uint8Array>;
}

/** Streams an item from a peer. Throws DEADLINE_EXCEEDED if the peer stalls, and the signal's reason if it aborts. */
export async function* fetchItem(
  peer: PeerSource,
  item: string,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void, void> {
  const ended = new AbortController();
  const chunks = peer.open(item, AbortSignal.any([signal, ended.signal]))[Symbol.asyncIterator]();
  try {
    for (;;) {
      signal.throwIfAborted();
      const { done, value } = await answerWithin(chunks.next(), PEER_SILENCE_MS_MAX, () => {
        throw new CellError("DEADLINE_EXCEEDED", `nothing came for ${PEER_SILENCE_MS_MAX / SECOND} s`);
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

/** Fetches a whole item, or returns undefined if the peer does not have it. Throws like `fetchItemInto`. */
export async function fetchWholeItem(
  peer: PeerSource,
  item: string,
  bytesMax: number,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  const chunks: Uint8Array[] = [];
  return await fetchItemInto((chunk) => chunks.push(chunk), peer, item, bytesMax, signal)
    ? Buffer.concat(chunks)
    : undefined;
}

/**
 * Gives each chunk of an item to `take`. False if the peer has none. Throws RESOURCE_EXHAUSTED beyond `bytesMax`, and
 * as `fetchItem`.
 */
export async function fetchItemInto(
  take: (chunk: Uint8Array) => unknown,
  peer: PeerSource,
  item: string,
  bytesMax: number,
  signal: AbortSignal,
): Promise<boolean> {
  let totalBytes = 0;
  try {
    for await (const chunk of fetchItem(peer, item, signal)) {
      totalBytes += chunk.length;
      if (totalBytes > bytesMax) {
        const limit = bytesMax % MIB === 0 ? `${bytesMax / MIB} MiB` : `${bytesMax} bytes`;
        throw new CellError("RESOURCE_EXHAUSTED", `it sends more than the limit of ${limit}`);
      }
      take(chunk);
    }
    return true;
  } catch (error) {
    if (toCellError(error).code === "NOT_FOUND") return false;
    throw error;
  }
}
