import { KIB, orThrow } from "../../base/mod.ts";
import { HistoryError } from "./history_error.ts";
import { parseRecord } from "./parse_record.ts";
import { LINE_BYTES_MAX } from "./record_limits.ts";
import { isSignedBy } from "./record_signature.ts";
import type { KeysRecord, PublicKey, RecordBody, RegistryRecord } from "./registry_record.ts";

/** Matches the canonical base64url of 64 bytes: the last character carries two bits, and its other four are zero. */
export const SIGNATURE = /^[A-Za-z0-9_-]{85}[AQgw]$/;
const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** One line of an author's history file: a record and its signatures. */
export interface HistoryLine {
  readonly record: RegistryRecord;
  /** The exact text that was signed. */
  readonly json: string;
  readonly signatures: readonly string[];
  /** The SHA-256 of the line without its line feed. Through the hash chain, it covers all earlier lines. */
  readonly hash: string;
}

/** The keys that may sign a line, and how many must. */
export interface Quorum {
  readonly keys: readonly PublicKey[];
  readonly threshold: number;
}

/** Parses a line without its line feed. Checks its syntax but not its signatures. Throws `HistoryError`. */
export function parseLine(bytes: Uint8Array): HistoryLine {
  if (bytes.length > LINE_BYTES_MAX) {
    throw new HistoryError(`it has ${bytes.length} bytes, and the limit of a line is ${LINE_BYTES_MAX / KIB} KiB`);
  }
  const [json = "", ...signatures] = decoded(bytes).split("\t");
  const record = parseRecord(json);
  const wrong = signatures.find((signature) => !SIGNATURE.test(signature));
  if (wrong?.endsWith("\r")) throw new HistoryError("it ends in a carriage return: the file's line ends were changed");
  if (wrong !== undefined) throw new HistoryError("wrong signature: it is not 64 bytes in base64url");
  return { record, json, signatures, hash: Bun.SHA256.hash(bytes, "hex") };
}

function decoded(bytes: Uint8Array): string {
  return orThrow(() => UTF8.decode(bytes), () => new HistoryError("it is not UTF-8"));
}

/** Formats a line for the author's file, with its line feed. */
export function lineText({ json, signatures }: Pick<HistoryLine, "json" | "signatures">): string {
  return `${[json, ...signatures].join("\t")}\n`;
}

/**
 * Returns the keys that may sign a record, and how many must. `inForce` is the preceding `keys` record, and may be
 * undefined only if `body` is itself a `keys` record.
 */
export function quorumOf(body: RecordBody, inForce: KeysRecord | undefined): Quorum {
  if (body.kind === "keys") return { keys: [body.authority], threshold: 1 };
  if (inForce === undefined) throw new HistoryError(`a history begins with keys, found ${body.kind}`);
  return { keys: inForce.keys, threshold: body.kind === "alive" ? 1 : inForce.threshold };
}

/**
 * Verifies a line's signatures, and returns the key of each. They must be in the order of the quorum's keys, so that
 * none counts twice. Throws `HistoryError`.
 */
export function signersOf(
  { json, signatures }: Pick<HistoryLine, "json" | "signatures">,
  { keys }: Quorum,
  label?: string,
): PublicKey[] {
  let next = 0;
  return signatures.map((signature) => {
    while (next < keys.length && !isSignedBy(json, signature, keys[next]!, label)) next++;
    if (next === keys.length) throw new HistoryError("wrong signature: no key that may sign this line has made it");
    return keys[next++]!;
  });
}
