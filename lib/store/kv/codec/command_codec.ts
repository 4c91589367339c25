import { ByteReader, ByteWriter, CellError, MalformedError } from "../../../base/mod.ts";
import type { Action, Command, NumberedRequest } from "../command.ts";
import {
  readFlag,
  readKey,
  readList,
  readOneOf,
  readOptional,
  writeCaller,
  writeFlag,
  writeKey,
  writeList,
  writeOneOf,
  writeOptional,
  writeWhole,
} from "./field_codec.ts";
import { CALLER_BYTES_MAX, CHANGES_MAX, COMMAND_BYTES_MAX } from "../store_limits.ts";
import { readRule, writeRule } from "./permission_rule_codec.ts";
import { readTransaction, writeTransaction } from "./transaction_codec.ts";

/**
 * A command is the version of this form (u8), the caller behind its length (u8), a flag: numbered, with session, number
 * and first open request (u64 each) if it is; its kind (u8), and a body. Numbers are little-endian, a flag is 0 or 1
 * (u8), a key is UTF-8 behind its length (u16), and a list is behind its number of items (u32).
 *
 *     transaction   0  lists of conditions, of operations for success and for failure (transaction_codec.ts)
 *     grant_lease   1  time in milliseconds u64
 *     end_leases    2  list of leases, u64 each
 *     open_session  3  lease u64
 *     set_rule      4  prefix as a key, caller behind its length (u8), access u8
 *     remove_rule   5  prefix as a key, caller behind its length (u8)
 *     configure     6  the three settings, u64 each; 2^53 - 1 leaves one as it is
 *
 * Later versions go on reading the earlier ones, which stand in logs.
 */
export const COMMAND_VERSION = 1;
const KINDS = [
  "transaction",
  "grant_lease",
  "end_leases",
  "open_session",
  "set_rule",
  "remove_rule",
  "configure",
] as const satisfies readonly Action["kind"][];

/** The initial buffer size, which fits most commands. */
const USUAL_BYTES = 256;

/** Encodes a command. Throws INVALID_ARGUMENT for an invalid command, so that it never enters the log. */
export function encodeCommand(command: Command): Uint8Array {
  const { caller, request, action } = command;
  const writer = new ByteWriter(USUAL_BYTES);
  writer.uint8(COMMAND_VERSION);
  writeCaller(writer, caller);
  writeFlag(writer, request !== undefined);
  if (request !== undefined) writer.uint53(request.session).uint53(request.number).uint53(request.firstOpen);
  writeOneOf(writer, KINDS, action.kind);
  writeAction(writer, action);
  if (writer.length <= COMMAND_BYTES_MAX) return writer.finish();
  throw new CellError(
    "INVALID_ARGUMENT",
    `a command has at most ${COMMAND_BYTES_MAX} bytes, found ${writer.length}: use several transactions`,
  );
}

function writeAction(writer: ByteWriter, action: Action): void {
  switch (action.kind) {
    case "transaction":
      return writeTransaction(writer, action);
    case "grant_lease":
      return writeWhole(writer, action.ttlMs, "the time of a lease");
    case "end_leases":
      return writeList(writer, action.leases, CHANGES_MAX, "leases", (lease) => writeWhole(writer, lease, "a lease"));
    case "open_session":
      return writeWhole(writer, action.lease, "a lease");
    case "set_rule":
      return writeRule(writer, action.rule);
    case "remove_rule":
      writeKey(writer, action.prefix);
      return writeCaller(writer, action.caller);
    case "configure":
      writeOptional(writer, action.settings.bytesMax);
      writeOptional(writer, action.settings.historyChangesMax);
      return writeOptional(writer, action.settings.historyBytesMax);
  }
}

/** Returns the format version of an encoded command without decoding it; 0 for empty input. */
export function commandVersionOf(bytes: Uint8Array): number {
  return bytes[0] ?? 0;
}

/** Reads what `encodeCommand` wrote. Throws `MalformedError` at anything else. Values are views of `bytes`. */
export function decodeCommand(bytes: Uint8Array): Command {
  const reader = new ByteReader(bytes);
  const version = reader.uint8("the version of a command");
  if (version !== COMMAND_VERSION) {
    throw new MalformedError(`a command has version ${version}, expected ${COMMAND_VERSION}`);
  }
  const caller = reader.ascii(CALLER_BYTES_MAX, "the caller");
  const request = readFlag(reader, "whether a command is numbered") ? readRequest(reader) : undefined;
  const action = readAction(reader);
  reader.finish(`a command of kind ${action.kind}`);
  return { caller, request, action };
}

function readRequest(reader: ByteReader): NumberedRequest {
  const session = reader.uint53("the session");
  const number = reader.uint53("the number of a request");
  const firstOpen = reader.uint53("the first open request");
  if (firstOpen <= number) return { session, number, firstOpen };
  throw new MalformedError(`request ${number} comes before the first open one, ${firstOpen}`);
}

function readAction(reader: ByteReader): Action {
  const kind = readOneOf(reader, KINDS, "the kind of a command");
  switch (kind) {
    case "transaction":
      return readTransaction(reader);
    case "grant_lease":
      return { kind, ttlMs: reader.uint53("the time of a lease") };
    case "end_leases":
      return { kind, leases: readList(reader, CHANGES_MAX, "leases", () => reader.uint53("a lease")) };
    case "open_session":
      return { kind, lease: reader.uint53("a lease") };
    case "set_rule":
      return { kind, rule: readRule(reader) };
    case "remove_rule": {
      const prefix = readKey(reader, "a prefix");
      return { kind, prefix, caller: reader.ascii(CALLER_BYTES_MAX, "the caller of a rule") };
    }
    case "configure":
      return { kind, settings: readSettings(reader) };
  }
}

function readSettings(reader: ByteReader): Extract<Action, { kind: "configure" }>["settings"] {
  const bytesMax = readOptional(reader, "a setting");
  const historyChangesMax = readOptional(reader, "a setting");
  const historyBytesMax = readOptional(reader, "a setting");
  return {
    ...(bytesMax === undefined ? {} : { bytesMax }),
    ...(historyChangesMax === undefined ? {} : { historyChangesMax }),
    ...(historyBytesMax === undefined ? {} : { historyBytesMax }),
  };
}
