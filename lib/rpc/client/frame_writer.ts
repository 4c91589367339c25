import { CellError } from "../../base/mod.ts";
import type { Link } from "../../net/mod.ts";
import {
  beginFrame,
  endFrame,
  Flag,
  type Frame,
  HEADER_BYTES,
  Kind,
  type MetadataWriter,
  writeGoaway,
  writeUint,
} from "../../net/wire/mod.ts";
import type { ClientMethod } from "./method_descriptor.ts";
import { itemCost } from "../connection/mod.ts";
import type { PendingCall } from "./pending_call.ts";

/** The client state that `ClientFrames` needs besides the call. */
export interface ClientFramesOwner {
  readonly metadata: MetadataWriter;
  /** The server's name, as far as it is known. */
  readonly service: string;
  /** The largest payload that the server accepts. */
  readonly messageBytesMax: number;
}

/** Encodes a client's frames into its link's buffer. The caller must commit them. */
export class ClientFrames {
  /**
   * Whether a value is being encoded into a frame. User code that runs meanwhile, such as a getter, must not start
   * another frame, which would land inside the unfinished one.
   */
  isEncoding = false;

  constructor(private readonly link: Link, private readonly owner: ClientFramesOwner) {}

  /**
   * Writes a call's request and returns its size. Throws, and writes nothing, if the arguments are invalid or user code
   * ends the call during encoding.
   */
  request(call: PendingCall, callId: number): number {
    const method = call.method!;
    const { writer } = this.link;
    const { metadata } = this.owner;
    const { low, high } = method.gene;
    const deadlineMs = call.sentDeadlineMs();
    const { trace, priority, requestId, turns, options } = call;
    const isTimed = options !== undefined && options.isTimed === true;
    const event = options?.event;
    const http = options?.http;
    const span = call.recorded?.id ?? options?.span;
    const hasMetadata = deadlineMs !== undefined || trace !== undefined || priority !== undefined || isTimed ||
      event !== undefined || http !== undefined || span !== undefined || requestId !== undefined ||
      turns !== undefined || !metadata.isEmpty;
    const start = beginFrame(writer, Kind.request, hasMetadata ? Flag.metadata : 0, method.index, callId, low, high);
    this.isEncoding = true;
    try {
      if (hasMetadata) {
        metadata.write(writer, deadlineMs, trace, priority, isTimed, event, http, span, requestId, turns);
      }
      method.codec.args.encode(call.encodableArgs() as unknown[], writer);
      this.checkSize(writer.length - start - HEADER_BYTES, "arguments", call.name);
      if (call.isOver) throw new CellError("CANCELLED", "the call was ended while its arguments were being written");
    } catch (thrown) {
      writer.length = start;
      throw thrown;
    } finally {
      this.isEncoding = false;
    }
    endFrame(writer, start);
    return writer.length - start;
  }

  /** Like `request`, for a call without deadline, trace, priority and event. */
  plainRequest({ index, gene, codec, name }: ClientMethod, args: readonly unknown[], callId: number): void {
    const { writer } = this.link;
    const { metadata } = this.owner;
    const flags = metadata.isEmpty ? 0 : Flag.metadata;
    const start = beginFrame(writer, Kind.request, flags, index, callId, gene.low, gene.high);
    this.isEncoding = true;
    try {
      if (flags !== 0) metadata.write(writer, undefined, undefined);
      codec.args.encode(args as unknown[], writer);
      this.checkSize(writer.length - start - HEADER_BYTES, "arguments", name);
    } catch (thrown) {
      writer.length = start;
      throw thrown;
    } finally {
      this.isEncoding = false;
    }
    endFrame(writer, start);
  }

  /**
   * Writes one item of the caller's stream, and returns the credit that it uses. Throws if the item is invalid or too
   * large.
   */
  item(call: PendingCall, value: unknown): number {
    const { writer } = this.link;
    const start = beginFrame(writer, Kind.item, 0, call.method!.index, call.id, 0, 0);
    this.isEncoding = true;
    try {
      call.method!.codec.streamParam!.encode(value, writer);
      this.checkSize(writer.length - start - HEADER_BYTES, "stream item", call.name);
    } catch (thrown) {
      writer.length = start;
      throw thrown;
    } finally {
      this.isEncoding = false;
    }
    endFrame(writer, start);
    return itemCost(writer.length - start - HEADER_BYTES);
  }

  /** Writes the end of the caller's stream. */
  end(call: PendingCall): void {
    this.empty(Kind.end, call);
  }

  cancel(call: PendingCall, reason: number): void {
    this.empty(Kind.cancel, call, reason);
  }

  credit({ method, id }: PendingCall, bytes: number): void {
    const { writer } = this.link;
    const start = beginFrame(writer, Kind.credit, 0, method!.index, id, 0, 0);
    writeUint(writer, bytes);
    endFrame(writer, start);
  }

  ping(id: number): void {
    endFrame(this.link.writer, beginFrame(this.link.writer, Kind.ping, 0, 0, id, 0, 0));
  }

  pong({ callId, low, high }: Frame): void {
    endFrame(this.link.writer, beginFrame(this.link.writer, Kind.pong, 0, 0, callId, low, high));
  }

  /** Writes a goaway that reports a protocol violation by the server. */
  goaway(message: string): void {
    writeGoaway(this.link.writer, 0, "protocol", message);
  }

  private empty(kind: number, { method, id }: PendingCall, low = 0): void {
    endFrame(this.link.writer, beginFrame(this.link.writer, kind, 0, method!.index, id, low, 0));
  }

  private checkSize(payloadBytes: number, what: string, name: string): void {
    const { messageBytesMax, service } = this.owner;
    if (payloadBytes <= messageBytesMax) return;
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `calling ${service}.${name}: the ${what} would have ${payloadBytes} bytes, and the server reads ${messageBytesMax} ` +
        `at most (its limit messageBytesMax): send a stream or parts`,
      { data: { limit: "messageBytesMax", messageBytesMax } },
    );
  }
}
