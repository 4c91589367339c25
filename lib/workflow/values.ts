/** Arguments, results, signals and errors as the text that the journal stores. */
import { defaultStringifyOperations, DevalueError, parse, stringify } from "devalue";
import { CellError, type Code, MIB, orElse, toCellError } from "../base/mod.ts";

/** The maximum length of a stored value. Every execution of a run reads all its values. */
export const VALUE_LENGTH_MAX: number = 4 * MIB;
const MESSAGE_LENGTH_MAX = 2000;

const REDUCERS = { Buffer: (value: unknown): unknown => Buffer.isBuffer(value) && [value.toString("base64")] };
const REVIVERS = { Buffer: ([text]: [string]): Buffer => Buffer.from(text, "base64") };
/** Otherwise a view of a few bytes would store its whole buffer, with whatever else lies in it. */
const viewInfo: typeof defaultStringifyOperations.viewInfo = (value) => {
  const { buffer, byteOffset, byteLength, ...others } = defaultStringifyOperations.viewInfo(value);
  const own = buffer.slice(byteOffset, byteOffset + byteLength);
  return { ...others, buffer: own, byteOffset: 0, byteLength, bufferByteLength: byteLength };
};
/** The result of a call may carry the fields of a newer release under a symbol, which is no reason to refuse it. */
const shapeOf: typeof defaultStringifyOperations.shapeOf = (value) => {
  const shape = defaultStringifyOperations.shapeOf(value);
  return shape.kind === "symbol-keys" ? { kind: "plain", keys: Object.keys(value) } : shape;
};

interface StoredError {
  readonly name: string;
  readonly message: string;
  /** Set for a `CellError`. */
  readonly code?: Code;
  readonly data?: unknown;
}

/** Throws INVALID_ARGUMENT for a value that is no plain data, or is too large. `what` begins the message. */
export function encodeValue(value: unknown, what: string): string {
  let text: string;
  try {
    text = stringify(value, REDUCERS, { operations: { shapeOf, viewInfo } });
  } catch (error) {
    const place = error instanceof DevalueError && error.path !== "" ? ` at ${error.path}` : "";
    const kind = error instanceof DevalueError ? Object(error.value).constructor?.name : undefined;
    const found = kind ? `an instance of ${kind}${place}` : toCellError(error).message;
    throw new CellError("INVALID_ARGUMENT", `${what} cannot be stored: expected plain data, found ${found}`);
  }
  if (text.length <= VALUE_LENGTH_MAX) return text;
  const advice = "Write it to a file, and pass the file's name";
  throw new CellError("INVALID_ARGUMENT", `${what} has more than ${VALUE_LENGTH_MAX / MIB} MiB. ${advice}`);
}

/** The inverse of `encodeValue`. */
export function decodeValue(text: string): unknown {
  return parse(text, REVIVERS);
}

/** Keeps an error's name and message, and the code and data of a `CellError`. */
export function encodeError(thrown: unknown): string {
  const { message, code, data } = toCellError(thrown);
  const name = thrown instanceof Error ? String(thrown.name) : "Error";
  const stored = {
    name,
    message: String(message).slice(0, MESSAGE_LENGTH_MAX),
    ...thrown instanceof CellError && { code },
  };
  return orElse(() => encodeValue({ ...stored, data }, "the error"), undefined) ?? encodeValue(stored, "the error");
}

/** The inverse of `encodeError`. A plain error stays one, so that visitors do not read its message. */
export function decodeError(text: string): Error {
  const { name, message, code, data } = decodeValue(text) as StoredError;
  if (code !== undefined) return new CellError(code, message, { retryable: false, data });
  return Object.assign(new Error(message), { name });
}
