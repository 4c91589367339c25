import { KIB, toCellError } from "../../base/mod.ts";
import type { Link, Peer } from "./link.ts";
import { lost } from "./stall_watch.ts";
import { StreamLink } from "./stream_link.ts";
import { transferGarbage } from "./transfer_garbage.ts";

/** The maximum number of bytes buffered for the tunnel. Beyond it, the sender must wait. */
const QUEUED_BYTES_MAX = 256 * KIB;
/** The maximum size of one item of the tunnel's stream. A chunk of a relayed pipe fits with its frame's header. */
const CHUNK_BYTES_MAX = 128 * KIB;

/** Opens a tunnel: takes the outgoing byte stream and returns the incoming one. */
export type OpenTunnel = (outgoing: AsyncIterable<Uint8Array>) => AsyncGenerator<Uint8Array, void, void>;

/** A link through a tunnel, with a promise for the tunnel's end. */
export interface TunnelLink {
  readonly link: Link;
  /** Resolves when the tunnel has closed, with the error that broke it, if any. */
  readonly ended: Promise<unknown>;
}

/** Creates a link over a tunnel: a pair of byte streams that the local agent forwards to another agent. */
export function tunnelLink(open: OpenTunnel, peer: Peer, pathRttMs?: number): TunnelLink {
  const stream = new TunnelStream();
  // The transport is "uds", because this process only sees the Unix socket to its own agent.
  const link = new StreamLink(stream, peer, "uds");
  link.pathRttMs = pathRttMs;
  return { link, ended: stream.run(open, link) };
}

/** Adapts a tunnel to the byte stream that a `StreamLink` needs. */
class TunnelStream {
  #queue: Uint8Array[] = [];
  #queuedBytes = 0;
  /** Whether a write was cut short, so that the link waits for `onDrain`. */
  #isFull = false;
  #isEnded = false;
  #isPaused = false;
  #wakeSender: (() => void) | undefined;
  #wakeReader: (() => void) | undefined;
  #incoming: AsyncGenerator<Uint8Array, void, void> | undefined;
  #link: StreamLink | undefined;

  write(bytes: Uint8Array<ArrayBuffer>, offset: number, byteCount: number): number {
    if (this.#isEnded) return -1;
    const taken = Math.min(byteCount, QUEUED_BYTES_MAX - this.#queuedBytes);
    for (let at = 0; at < taken; at += CHUNK_BYTES_MAX) {
      this.#queue.push(bytes.slice(offset + at, offset + Math.min(taken, at + CHUNK_BYTES_MAX)));
    }
    this.#queuedBytes += taken;
    this.#isFull = taken < byteCount;
    this.#wakeSender?.();
    return taken;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#wakeReader?.();
  }

  /** These do nothing: the connection to the local agent determines whether the process stays alive. */
  ref(): void {}
  unref(): void {}

  end(): void {
    this.#isEnded = true;
    this.#wakeSender?.();
    this.#wakeReader?.();
  }

  terminate(): void {
    this.#queue = [];
    this.#queuedBytes = 0;
    this.end();
    // An error while closing the incoming stream does not matter.
    this.#incoming?.return().catch(() => {});
  }

  /** Moves bytes both ways until one side ends; resolves to what broke the tunnel. */
  async run(open: OpenTunnel, link: StreamLink): Promise<unknown> {
    this.#link = link;
    try {
      this.#incoming = open(this.#outgoing());
      for await (const chunk of this.#incoming) {
        link.onData(chunk);
        transferGarbage.count(chunk.length);
        while (this.#isPaused && !this.#isEnded) {
          await new Promise<void>((resolve) => (this.#wakeReader = resolve));
        }
      }
      if (!this.#isEnded) link.destroy(lost("the tunnel was closed at its other end"));
      return undefined;
    } catch (error) {
      if (this.#isEnded) return undefined;
      const failure = toCellError(error, "UNAVAILABLE");
      // A server cancels the call that carries the tunnel when its caller is gone. For the calls inside, that is a
      // lost connection.
      link.destroy(failure.code === "CANCELLED" ? lost(failure.message) : failure);
      return error;
    }
  }

  async *#outgoing(): AsyncGenerator<Uint8Array, void, void> {
    for (;;) {
      const chunk = this.#queue.shift();
      if (chunk !== undefined) {
        this.#queuedBytes -= chunk.length;
        yield chunk;
        transferGarbage.count(chunk.length);
        this.#notifyWritable();
      } else if (this.#isEnded) return;
      else await new Promise<void>((resolve) => (this.#wakeSender = resolve));
    }
  }

  #notifyWritable(): void {
    if (!this.#isFull || this.#queuedBytes > QUEUED_BYTES_MAX / 2) return;
    this.#isFull = false;
    this.#link!.onDrain();
  }
}
