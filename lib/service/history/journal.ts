import { appendFileSync, readFileSync, statSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { HOUR, periodicYield, shortened, toCellError, tolerating } from "../../base/mod.ts";
import { logsDirectory } from "../../host/home/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import type { HistoryEntry, HistoryQuery } from "../agent_api/mod.ts";
import { byTime, selectEntries } from "./entry.ts";
import { AGE_MS_MAX, foldEntries, SHARE_BYTES_MAX, trimEntries } from "./retention.ts";

const FORMAT = 1;
/** The size at which the file is rewritten. The room beyond the two shares makes that rare. */
export const FILE_BYTES_MAX = 2.5 * SHARE_BYTES_MAX;
/** The maximum length of each text of an entry. */
const TEXT_LENGTH_MAX = 500;
/** The maximum number of entries that wait in memory while the disk is full. */
const UNWRITTEN_MAX = 500;

/** A node's entries in a file, with one line of JSON for each. A damaged line costs only its own entry. */
export class Journal {
  #unwritten: HistoryEntry[] = [];
  #isFailing = false;
  #remembered: { readonly stamp: string; readonly entries: HistoryEntry[] } | undefined;

  constructor(private readonly log: (line: string) => void) {}

  /** The entries of the last 90 days, oldest first. Throws if the file is unreadable. */
  read(nowMs: number = Date.now()): HistoryEntry[] {
    return entriesOf(this.#lines().flatMap((line) => parseLine(line) ?? []), nowMs);
  }

  /**
   * Like `read`, for a query, and lets the agent's other work run meanwhile. Remembers an answer with `entriesMax`,
   * because a dashboard repeats its question.
   */
  async select(query: HistoryQuery): Promise<HistoryEntry[]> {
    const { size, mtimeMs } = statSync(journalFile(), { throwIfNoEntry: false }) ?? {};
    const stamp = JSON.stringify([query, size, mtimeMs, this.#unwritten.length, Math.floor(Date.now() / HOUR)]);
    if (this.#remembered?.stamp === stamp) return this.#remembered.entries;
    const parsed: HistoryEntry[] = [];
    const yieldIfDue = periodicYield();
    for (const line of this.#lines()) {
      const entry = parseLine(line);
      if (entry !== undefined) parsed.push(entry);
      await yieldIfDue();
    }
    const entries = selectEntries(entriesOf(parsed, Date.now()), query);
    if (query.entriesMax !== undefined) this.#remembered = { stamp, entries };
    return entries;
  }

  /** Appends entries, and any that an earlier call could not write. Never throws, and never waits for a sync. */
  add(entries: readonly HistoryEntry[]): void {
    this.#unwritten.push(...entries);
    if (this.#unwritten.length === 0) return;
    try {
      appendFileSync(journalFile(), textOf(this.#unwritten), { mode: 0o600 });
      this.#unwritten = [];
      if (statSync(journalFile()).size > FILE_BYTES_MAX) replaceFile(journalFile(), textOf(trimEntries(this.read())));
      else this.#sync().catch((error: unknown) => this.#report(error));
      this.#isFailing = false;
    } catch (error) {
      // The first entries stay, because they say how the trouble began.
      this.#unwritten = foldEntries(this.#unwritten).slice(0, UNWRITTEN_MAX);
      this.#report(error);
    }
  }

  #lines(): string[] {
    const stored = tolerating(["ENOENT"], () => readFileSync(journalFile(), "utf8")) ?? "";
    return (stored + textOf(this.#unwritten)).split("\n");
  }

  async #sync(): Promise<void> {
    await using file = await open(journalFile(), "r+");
    await file.datasync();
  }

  #report(error: unknown): void {
    if (!this.#isFailing) this.log(`warn: writing the history: ${toCellError(error).message}`);
    this.#isFailing = true;
  }
}

function entriesOf(lines: readonly HistoryEntry[], nowMs: number): HistoryEntry[] {
  return foldEntries(lines).filter(({ at, lastAt = at }) => nowMs - lastAt.getTime() <= AGE_MS_MAX).sort(byTime);
}

function journalFile(): string {
  return join(logsDirectory(), "history.jsonl");
}

/** Each line begins with its newline, which ends a line that a power cut has left incomplete. */
function textOf(entries: readonly HistoryEntry[]): string {
  const bounded = (_key: string, value: unknown): unknown =>
    typeof value === "string" ? shortened(value, TEXT_LENGTH_MAX).toWellFormed() : value;
  return entries.map((entry) => `\n${JSON.stringify({ format: FORMAT, ...entry }, bounded)}`).join("");
}

function parseLine(line: string): HistoryEntry | undefined {
  const { format, at, lastAt, ...rest } = tolerating(SyntaxError, () => JSON.parse(line)) ?? {};
  const entry: HistoryEntry = { at: new Date(at), ...rest, ...lastAt !== undefined && { lastAt: new Date(lastAt) } };
  return format === FORMAT && isWhole(entry) ? entry : undefined;
}

/** Whether the fields have their types. One wrong field would fail the encoding of the whole answer. */
function isWhole(entry: HistoryEntry): boolean {
  const { at, lastAt = at, kind, text, node = "", service = "", user = "", code = "", key = "" } = entry;
  const { release = 0, lengthMs = 0, repeats = 0, isObserved = false } = entry;
  const { commit = { hash: "", subject: "", isDirty: false } } = entry;
  const texts = [kind, text, node, service, user, code, key, commit?.hash, commit?.subject];
  return texts.every((value) => typeof value === "string") &&
    [at.getTime(), lastAt.getTime(), release, lengthMs, repeats].every(Number.isFinite) &&
    [isObserved, commit.isDirty].every((value) => typeof value === "boolean");
}
