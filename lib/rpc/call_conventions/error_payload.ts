import {
  CellError,
  type Code,
  CODES,
  type GrowableBuffer,
  type Reason,
  REASON_KINDS,
  reasonOf,
  withReason,
} from "../../base/mod.ts";
import { type Codec, unknownCodec } from "../../schema/mod.ts";
import { isTransientByDefault, markTransient, transientMark } from "./transient_error.ts";

/** The maximum length of an error's message on the wire, in UTF-16 code units. */
const MESSAGE_LENGTH_MAX = 16 * 1024;
/** The maximum size of an error's `data` on the wire. Larger values belong in a result. */
const DATA_BYTES_MAX = 256 * 1024;
/** Matches what a reason may name as its service. Handlers pass it on, and a gateway remembers it. */
const SERVICE = /^[!-~]{1,200}$/;

let codec: Codec | undefined;

/**
 * Appends the payload of an error frame: a map with `code`, `message`, `retryable` and any `reason` and `data`. Data
 * that MessagePack cannot carry is left out, and the message says so: the error itself always arrives.
 */
export function writeError(writer: GrowableBuffer, error: CellError): void {
  codec ??= unknownCodec("error");
  const { code, message, retryable, data } = error;
  const transient = transientMark(error);
  const reason = reasonOf(error);
  const fields = {
    code,
    message: message.slice(0, MESSAGE_LENGTH_MAX).toWellFormed(),
    retryable,
    ...(transient === !isTransientByDefault(error) && { transient }),
    ...(reason !== undefined && { reason }),
  };
  const start = writer.length;
  if (data !== undefined) {
    try {
      codec.encode({ ...fields, data }, writer);
      if (writer.length - start <= DATA_BYTES_MAX) return;
      fields.message += ` (its data is left out: it has more than ${DATA_BYTES_MAX} bytes)`;
    } catch (failure) {
      fields.message += ` (its data is left out: ${(failure as Error).message})`.toWellFormed();
    }
    writer.length = start;
  }
  codec.encode(fields, writer);
}

/** Decodes the payload of an error frame. Throws INVALID_ARGUMENT if it is malformed. */
export function readError(bytes: Uint8Array, start: number, end: number): CellError {
  codec ??= unknownCodec("error");
  const fields = codec.decode(bytes, start, end);
  if (typeof fields !== "object" || fields === null || !("code" in fields) || !("message" in fields)) {
    throw new CellError("INVALID_ARGUMENT", "error: expected a map with code and message");
  }
  const { code, message, retryable, transient, reason, data } = fields as { [name: string]: unknown };
  const known = CODES.find((candidate): candidate is Code => candidate === code) ?? "UNKNOWN";
  // Other implementations may send any value as the message, and some objects have no string form.
  const error = new CellError(known, typeof message === "object" ? "an error without a text" : String(message), {
    ...(typeof retryable === "boolean" && { retryable }),
    ...(data !== undefined && { data }),
  });
  withReason(error, knownReason(reason));
  return markTransient(error, typeof transient === "boolean" ? transient : isTransientByDefault(error));
}

/** The reason in an error frame; undefined if it has none, or one that this version does not know. */
function knownReason(sent: unknown): Reason | undefined {
  const { kind: name, service } = (sent ?? {}) as { kind?: unknown; service?: unknown };
  const kind = REASON_KINDS.find((known) => known === name);
  return kind && (typeof service === "string" && SERVICE.test(service) ? { kind, service } : { kind });
}
