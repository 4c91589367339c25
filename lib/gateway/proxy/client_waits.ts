import { KIB, MIB } from "../../base/mod.ts";

/** The maximum total bytes held by the waiting requests of one `ClientWaits`. */
export const WAITING_BYTES_MAX = 64 * MIB;
/** The overhead that is counted for each waiting request, in addition to its body. */
export const REQUEST_BYTES = 8 * KIB;
/** The memory that a long waiting response holds: its buffered body, or the flow-control window of its call. */
const RESPONSE_BYTES = 256 * KIB;
/**
 * Garbage collection is forced after evicting stalled requests of this total size. The runtime would let the garbage
 * grow to four times the live heap.
 */
const GARBAGE_BYTES_MAX = 16 * MIB;

/** The requests and responses that are waiting for one client to send or read. */
interface Client {
  readonly name: string;
  /**
   * Maps the function that aborts each waiting request to the bytes that the request holds. The request that has waited
   * longest is first.
   */
  readonly waits: Map<() => void, number>;
  bytes: number;
}

/**
 * Bounds the memory of requests that wait for slow clients. Above the bound, it aborts the oldest waiting request of
 * the client that holds the most memory. The runtime's idle timeout cannot do this: it applies to a whole HTTP/2
 * connection, where a ping keeps 256 stalled requests alive.
 */
export class ClientWaits {
  readonly #clients = new Map<string, Client>();
  #bytes = 0;
  #garbageBytes = 0;

  /**
   * Registers a request that holds `bytes` while it waits for the client `name`. `end` is called to abort it if memory
   * runs short. All requests without a name count as one client's.
   */
  add(end: () => void, bytes: number, name: string = ""): void {
    const heldBytes = bytes + REQUEST_BYTES;
    this.#bytes += heldBytes;
    while (this.#bytes > WAITING_BYTES_MAX && this.#clients.size > 0) this.#endOne();
    const client = this.#clients.get(name) ?? { name, waits: new Map(), bytes: 0 };
    this.#clients.set(name, client);
    client.waits.set(end, heldBytes);
    client.bytes += heldBytes;
  }

  delete(end: () => void, name: string = ""): void {
    const client = this.#clients.get(name);
    const bytes = client?.waits.get(end);
    if (client === undefined || bytes === undefined) return;
    this.#bytes -= bytes;
    client.bytes -= bytes;
    client.waits.delete(end);
    if (client.waits.size === 0) this.#clients.delete(name);
  }

  #endOne(): void {
    const { name, waits } = this.#clients.values().reduce((most, one) => one.bytes > most.bytes ? one : most);
    const [end, bytes] = waits.entries().next().value!;
    this.delete(end, name);
    end();
    if ((this.#garbageBytes += bytes) < GARBAGE_BYTES_MAX) return;
    this.#garbageBytes = 0;
    Bun.gc(true);
  }

  /**
   * Awaits a read from a client, counting `bytes` against the memory limit meanwhile. Returns undefined if the wait was
   * aborted to free memory.
   */
  during<Result>(reading: Promise<Result>, bytes: number): Promise<Result | undefined> {
    return new Promise((resolve, reject) => {
      const end = (): void => resolve(undefined);
      this.add(end, bytes);
      reading.then((result) => (this.delete(end), resolve(result)), (error) => (this.delete(end), reject(error)));
    });
  }

  /**
   * Wraps a response so that it can be aborted if its client reads too slowly and memory runs short. It becomes a
   * stream, and so loses its Content-Length.
   */
  watched(response: Response, left: AbortSignal, client: string): Response {
    const { status, headers, body } = response;
    if (body === null || left.aborted) return response;
    const reader = body.getReader();
    const heldBytes = heldBytesOf(response);
    let reset = (): void => {};
    const cancel = (): void => {
      reset();
      reader.cancel().catch(reset);
    };
    reader.closed.catch(() => reset());
    const send = (sink: ReadableStreamDirectController, bytes: Uint8Array): Promise<unknown> =>
      new Promise((resolve, reject) => {
        const written: unknown = sink.write(bytes);
        // Reject without a reason, which the runtime would print.
        reset = () => reject();
        this.add(reset, written instanceof Promise ? heldBytes : bytes.length, client);
        Promise.all([written, sink.flush(true)]).then(resolve, reset);
      }).finally(() => this.delete(reset, client));
    const pull = async (sink: ReadableStreamDirectController): Promise<void> => {
      try {
        for (let bytes; (bytes = (await reader.read()).value) !== undefined;) await send(sink, bytes);
        if (!left.aborted) await sink.end();
      } finally {
        cancel();
      }
    };
    // Use Bun's "direct" stream type. It is the only one whose failure the runtime notices while the client is not
    // reading.
    return new Response(new ReadableStream({ type: "direct", pull, cancel } as never), { status, headers });
  }
}

/** The most bytes that a response holds while it waits for its client. */
export function heldBytesOf({ headers }: Response): number {
  return Math.min(Number(headers.get("content-length")) || Infinity, RESPONSE_BYTES);
}
