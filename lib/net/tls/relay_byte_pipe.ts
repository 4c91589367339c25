import { Duplex } from "node:stream";
import { PIPE_BYTES, PipeOutbox } from "./relay_pipe_outbox.ts";

/** A bidirectional byte stream to a remote port, through a relay. */
export interface Pipe extends Duplex {
  /** Keeps the process alive, if the underlying transport supports that. */
  ref?(): void;
  unref?(): void;
}

/** The `ref` and `unref` of a pipe's underlying transport, such as the link to a relay. */
export type RelayHandle = Required<Pick<Pipe, "ref" | "unref">>;

/** A bidirectional streaming call: takes the outgoing bytes and returns the incoming bytes. */
export type Exchange = (outgoing: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>;

/**
 * Creates a duplex stream over `exchange`, which is called immediately. Each direction buffers at most PIPE_BYTES plus
 * one write. When either the incoming stream or the pipe ends, both directions end. The pipe's `ref` and `unref` are
 * forwarded to `relay`.
 */
export function bytePipe(exchange: Exchange, relay?: RelayHandle): Pipe {
  const outbox = new PipeOutbox();
  const incoming = exchange(outbox.chunks())[Symbol.asyncIterator]();
  const pipe = new Duplex({
    highWaterMark: PIPE_BYTES,
    allowHalfOpen: false,
    write: (chunk: Uint8Array, _, done) => outbox.put(chunk, done),
    writev: (writes, done) => outbox.put(Buffer.concat(writes.map(({ chunk }) => chunk)), done),
    final(done) {
      outbox.end();
      done();
    },
    read() {
      incoming.next().then(
        ({ done, value }) => void pipe.push(done ? null : value),
        (error: Error) => pipe.destroy(error),
      );
    },
    destroy(error, done) {
      outbox.end();
      // Ignore errors: a call that has already failed needs no closing.
      incoming.return?.().catch(() => {});
      done(error);
    },
  });
  if (relay === undefined) return pipe;
  return Object.assign(pipe, { ref: () => relay.ref(), unref: () => relay.unref() });
}
