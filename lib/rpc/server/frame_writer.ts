import { CellError, type GrowableBuffer, withReason } from "../../base/mod.ts";
import type { Link } from "../../net/mod.ts";
import {
  beginFrame,
  endFrame,
  type Frame,
  type GoawayReason,
  HEADER_BYTES,
  Kind,
  writeGoaway,
  writeUint,
} from "../../net/wire/mod.ts";
import type { ActiveCall } from "./active_call.ts";
import { type LoadReport, writeError } from "../call_conventions/mod.ts";
import { itemCost } from "../connection/mod.ts";

/** Encodes a server's frames into its link's buffer. The caller must commit them. */
export class ServerFrames {
  /** A value is being written: user code that runs meanwhile must not write another frame into this one. */
  isEncoding = false;

  constructor(
    private readonly link: Link,
    private readonly load: LoadReport,
    private readonly messageBytesMax: number,
  ) {}

  /** Writes a call's response. Throws INTERNAL, and writes nothing, if the value does not match its type. */
  response(call: ActiveCall, value: unknown): void {
    const start = this.answer(call, Kind.response);
    // An event handler's result is unused, so a type mismatch in it must not fail the event.
    if (call.event === undefined) this.value(start, call, value);
    else endFrame(this.link.writer, start);
  }

  /** Writes one item of a result stream, and returns the credit that it uses. Throws like `response`. */
  item(call: ActiveCall, value: unknown): number {
    const { writer } = this.link;
    const start = beginFrame(writer, Kind.item, 0, call.served.index, call.id, 0, 0);
    this.value(start, call, value);
    return itemCost(writer.length - start - HEADER_BYTES);
  }

  end(call: ActiveCall): void {
    endFrame(this.link.writer, this.answer(call, Kind.end));
  }

  /** Writes the error frame that answers a call. */
  failure(call: ActiveCall, error: CellError): void {
    const start = this.answer(call, Kind.error);
    this.isEncoding = true;
    try {
      writeError(this.link.writer, error);
    } finally {
      this.isEncoding = false;
    }
    endFrame(this.link.writer, start);
  }

  /** Writes the error frame for a request that was refused before it became a call. */
  refusal(method: number, callId: number, error: CellError): void {
    const { writer } = this.link;
    const start = beginFrame(writer, Kind.error, 0, method, callId, this.load.inFlight, this.load.latencyMicros);
    writeError(writer, error);
    endFrame(writer, start);
  }

  /** Writes the response of a reserved method. If `encode` throws, nothing is written. */
  reflection({ method, callId }: Frame, encode: (writer: GrowableBuffer) => void): void {
    const { writer } = this.link;
    const start = beginFrame(writer, Kind.response, 0, method, callId, this.load.inFlight, this.load.latencyMicros);
    try {
      encode(writer);
    } catch (thrown) {
      writer.length = start;
      throw thrown;
    }
    endFrame(writer, start);
  }

  credit(call: ActiveCall, bytes: number): void {
    const { writer } = this.link;
    const start = beginFrame(writer, Kind.credit, 0, call.served.index, call.id, 0, 0);
    writeUint(writer, bytes);
    endFrame(writer, start);
  }

  /** Writes a cancel frame, which tells the caller to stop sending its stream. */
  cancel(call: ActiveCall): void {
    endFrame(this.link.writer, beginFrame(this.link.writer, Kind.cancel, 0, call.served.index, call.id, 0, 0));
  }

  ping(id: number): void {
    endFrame(this.link.writer, beginFrame(this.link.writer, Kind.ping, 0, 0, id, 0, 0));
  }

  pong({ callId, low, high }: Frame): void {
    endFrame(this.link.writer, beginFrame(this.link.writer, Kind.pong, 0, 0, callId, low, high));
  }

  goaway(lastCallId: number, reason: GoawayReason, message: string): void {
    writeGoaway(this.link.writer, lastCallId, reason, message);
  }

  /**
   * Begins the last frame of a call. Its header reports the server's load, in which this call no longer counts as in
   * flight.
   */
  private answer(call: ActiveCall, kind: number): number {
    const { inFlight, latencyMicros } = this.load;
    return beginFrame(this.link.writer, kind, 0, call.served.index, call.id, inFlight - 1, latencyMicros);
  }

  /** Encodes a result or an item into the frame that begins at `start`, and ends the frame. */
  private value(start: number, { served }: ActiveCall, value: unknown): void {
    const { writer } = this.link;
    this.isEncoding = true;
    try {
      served.codec.result.encode(value, writer);
      this.checkSize(writer.length - start - HEADER_BYTES, served.name);
    } catch (thrown) {
      writer.length = start;
      throw mismatch(thrown);
    } finally {
      this.isEncoding = false;
    }
    endFrame(writer, start);
  }

  private checkSize(payloadBytes: number, method: string): void {
    const { messageBytesMax } = this;
    if (payloadBytes <= messageBytesMax) return;
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `the answer of ${method} has ${payloadBytes} bytes, and the limit messageBytesMax is ${messageBytesMax}: ` +
        `return a stream or parts`,
      { data: { limit: "messageBytesMax", messageBytesMax } },
    );
  }
}

/**
 * Converts an error from encoding a result into the caller's error. A result that does not match its type is the
 * service's bug, not the caller's.
 */
function mismatch(thrown: unknown): CellError {
  if (thrown instanceof CellError && thrown.code !== "INVALID_ARGUMENT") return thrown;
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  return withReason(new CellError("INTERNAL", message, { cause: thrown }), { kind: "wrong-result" });
}
