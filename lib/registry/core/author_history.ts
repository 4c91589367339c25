import { MIB } from "../../base/mod.ts";
import { atLine, HistoryError } from "./history_error.ts";
import { type HistoryLine, parseLine, quorumOf, signersOf } from "./history_line.ts";
import { HISTORY_BYTES_MAX } from "./record_limits.ts";
import { type KeysRecord, type PublicKey, type RegistryRecord, shortKey } from "./registry_record.ts";
import { withVouch } from "./vouch_line.ts";

const LINE_FEED = 10;

/**
 * An author's history: the hash-chained log of signed records, such as releases and key changes, with one record on
 * each line. It has at least one line.
 */
export interface History {
  readonly authority: PublicKey;
  /** The raw bytes of the history file. */
  readonly bytes: Uint8Array;
  readonly lines: readonly HistoryLine[];
}

/**
 * Parses an author's history file and checks every rule and signature. Lines that it shares with `known`, a history
 * that was checked before, are not checked again. Throws `HistoryError`.
 */
export function readHistory(authority: PublicKey, bytes: Uint8Array, known?: History): History {
  const history = parseHistory(authority, bytes, known);
  const shared = known === undefined ? 0 : sharedLines(history, known);
  checkSignatures(history, (index) => index >= shared);
  return history;
}

/**
 * Like `readHistory`, but verifies the signatures of at most three lines: the last `keys` line, the last `release` or
 * `withdraw` after it, and the last line. Each covers the earlier lines through the hash chain, so no mirror can have
 * changed a byte. Only the author's own keys can have signed on top of an invalid signature. Use it for listings, never
 * for storing or installing.
 */
export function skimHistory(authority: PublicKey, bytes: Uint8Array, known?: History): History {
  const history = parseHistory(authority, bytes, known);
  const shared = known === undefined ? 0 : sharedLines(history, known);
  const vouching = [
    history.lines.findLastIndex(({ record }) => record.kind === "keys"),
    history.lines.findLastIndex(({ record }) => record.kind !== "alive"),
    history.lines.length - 1,
  ];
  checkSignatures(history, (index) => index >= shared && vouching.includes(index));
  return history;
}

/**
 * Like `readHistory`, but verifies no signatures. Use it for bytes that this machine has already verified and stored.
 * Throws `HistoryError`.
 */
export function parseHistory(authority: PublicKey, bytes: Uint8Array, known?: History): History {
  if (bytes.length > HISTORY_BYTES_MAX) {
    throw new HistoryError(`the author's file is over the limit of ${HISTORY_BYTES_MAX / MIB} MiB`);
  }
  if (bytes.length === 0) throw new HistoryError("the author's file is empty");
  const isExtension = known !== undefined && Buffer.compare(bytes.subarray(0, known.bytes.length), known.bytes) === 0;
  const chain = new Chain(authority);
  for (const line of isExtension ? known.lines : []) chain.add(line);
  for (let start = isExtension ? known.bytes.length : 0; start < bytes.length;) {
    const end = bytes.indexOf(LINE_FEED, start);
    atLine(chain.lines.length + 1, () => {
      const line = parseLine(bytes.subarray(start, end === -1 ? bytes.length : end));
      if (end === -1) throw new HistoryError("it has no line feed: the file is cut off");
      chain.add(withVouch(line, authority, chain.inForce));
    });
    start = end + 1;
  }
  return { authority, bytes, lines: chain.lines };
}

/** Returns the length, in lines, of the common prefix of two histories. */
export function sharedLines(a: History, b: History): number {
  const divergesAt = a.lines.findIndex((line, index) => line.hash !== b.lines[index]?.hash);
  return divergesAt === -1 ? a.lines.length : divergesAt;
}

/** Returns the history's latest `keys` record, which lists the keys that may sign the next line. */
export function keysInForce(history: History): KeysRecord {
  return history.lines.findLast(({ record }) => record.kind === "keys")!.record as KeysRecord;
}

/**
 * Throws `HistoryError` unless `record` may follow `history`, or may begin a new history. Does not check signatures.
 */
export function assertFollows(authority: PublicKey, history: History | undefined, record: RegistryRecord): void {
  const chain = new Chain(authority);
  for (const line of history?.lines ?? []) chain.add(line);
  chain.check(record);
}

function checkSignatures({ lines }: History, isChecked: (index: number) => boolean): void {
  let inForce: KeysRecord | undefined;
  for (const [index, line] of lines.entries()) {
    if (isChecked(index)) atLine(index + 1, () => signersOf(line, quorumOf(line.record, inForce)));
    if (line.record.kind === "keys") inForce = line.record;
  }
}

/** Checks the rules that relate each line to the lines before it. */
class Chain {
  readonly lines: HistoryLine[] = [];
  #inForce: KeysRecord | undefined;
  readonly #lastReleases = new Map<string, number>();

  constructor(private readonly authority: PublicKey) {}

  get inForce(): KeysRecord | undefined {
    return this.#inForce;
  }

  add(line: HistoryLine): void {
    const { record, signatures } = line;
    this.check(record);
    // Require the exact number of signatures. A mirror could drop a spare one, and the history would look forked.
    const { threshold } = quorumOf(record, this.#inForce);
    if (signatures.length !== threshold) {
      throw new HistoryError(`wrong number of signatures: expected ${threshold}, found ${signatures.length}`);
    }
    if (record.kind === "keys") this.#inForce = record;
    if (record.kind === "release") this.#lastReleases.set(record.service, record.release);
    this.lines.push(line);
  }

  check(record: RegistryRecord): void {
    const number = this.lines.length + 1;
    if (record.number !== number) {
      throw new HistoryError(`a gap in the history: expected number ${number}, found ${record.number}`);
    }
    if (record.previous !== (this.lines.at(-1)?.hash ?? null)) {
      throw new HistoryError("wrong hash: it does not follow the line before");
    }
    if (record.kind === "keys" && record.authority !== this.authority) {
      throw new HistoryError(`expected the authority ${shortKey(this.authority)}, found ${shortKey(record.authority)}`);
    }
    if (record.kind !== "release" && record.kind !== "withdraw") return;
    const last = this.#lastReleases.get(record.service) ?? 0;
    if (record.kind === "release" && record.release !== last + 1) {
      throw new HistoryError(`expected release ${last + 1} of ${record.service}, found ${record.release}`);
    }
    if (record.kind === "withdraw" && record.release > last) {
      throw new HistoryError(`it withdraws ${record.service} ${record.release}, which was not released`);
    }
  }
}
