import { KIB, MIB } from "../../base/mod.ts";

/** The bytes that the requests of one table hold together. */
export const WAITING_BYTES_MAX = 64 * MIB;
/** A request counts this much more than its part of a body. */
export const REQUEST_BYTES = 8 * KIB;
/** A long response that waits holds this much: its collected body, or the window of its call. */
const RESPONSE_BYTES = 256 * KIB;

/**
 * Bounds the memory of requests that wait for their clients: beyond the bound, the longest wait ends. The runtime's timeout
 * cannot do this. It applies to a whole HTTP/2 connection, where a ping keeps 256 stalled requests alive.
 */
export class ClientWaits {
  /** The bytes of each wait, by the function that ends it. The longest wait is first. */
  readonly #waits = new Map<() => void, number>();
  #bytes = 0;

  /** Begins a wait that holds `bytes`. `end` is called if it has to make room. */
  add(end: () => void, bytes: number): void {
    this.#bytes += bytes + REQUEST_BYTES;
    while (this.#bytes > WAITING_BYTES_MAX && this.#waits.size > 0) {
      const longest = this.#waits.keys().next().value!;
      this.delete(longest);
      longest();
    }
    this.#waits.set(end, bytes + REQUEST_BYTES);
  }

  delete(end: () => void): void {
    this.#bytes -= this.#waits.get(end) ?? 0;
    this.#waits.delete(end);
  }

  /** The result of a read from a client; undefined if the wait had to make room. */
  during<Result>(reading: Promise<Result>, bytes: number): Promise<Result | undefined> {
    return new Promise((resolve, reject) => {
      const end = (): void => resolve(undefined);
      this.add(end, bytes);
      reading.then((result) => (this.delete(end), resolve(result)), (error) => (this.delete(end), reject(error)));
    });
  }

  /** The same response, which is reset if it has to make room. It becomes a stream, and so loses its Content-Length. */
  watched(response: Response, left: AbortSignal): Response {
    const { status, headers, body } = response;
    if (body === null || left.aborted) return response;
    const reader = body.getReader();
    const heldBytes = Math.min(Number(headers.get("content-length")) || Infinity, RESPONSE_BYTES);
    let reset = (): void => {};
    const cancel = (): void => {
      reset();
      reader.cancel().catch(reset);
    };
    reader.closed.catch(() => reset());
    const send = (sink: ReadableStreamDirectController, bytes: Uint8Array): Promise<unknown> =>
      new Promise((resolve, reject) => {
        const written: unknown = sink.write(bytes);
        // The runtime would print a reason.
        reset = () => reject();
        this.add(reset, written instanceof Promise ? heldBytes : bytes.length);
        Promise.all([written, sink.flush(true)]).then(resolve, reset);
      }).finally(() => this.delete(reset));
    const pull = async (sink: ReadableStreamDirectController): Promise<void> => {
      try {
        for (let bytes; (bytes = (await reader.read()).value) !== undefined;) await send(sink, bytes);
        if (!left.aborted) await sink.end();
      } finally {
        cancel();
      }
    };
    // While a client does not read, the runtime notices the failure of a direct stream only.
    return new Response(new ReadableStream({ type: "direct", pull, cancel } as never), { status, headers });
  }
}
