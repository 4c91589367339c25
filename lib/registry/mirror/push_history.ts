import { CellError, compareText, orThrow } from "../../base/mod.ts";
import { askSources, type HistorySource, storedHistory, storeHistory } from "../authors/mod.ts";
import type { History, PublicKey } from "../core/mod.ts";
import { GitMirror, mirrorError, publicMirrorText } from "./git_mirror.ts";
import { PushJournal } from "./push_journal.ts";
import { type HistoryChange, type NewRelease, pushToMirror, type UpdatedMirror } from "./push_to_mirror.ts";
import { adoptValidParts, damageOf } from "./valid_history_prefix.ts";

/** The options of `pushHistory`. */
export interface PushOptions {
  /**
   * The release being published. Its files are pushed before its record is signed, to the `mirrors` argument but not to
   * `followers`.
   */
  readonly release?: NewRelease;
  /**
   * Mirrors that get the history only after another mirror has accepted the new line. Their failures are only warnings.
   */
  readonly followers?: readonly string[];
  /** Sources that are only read, since they may have a longer history. */
  readonly sources?: readonly HistorySource[];
}

/** The outcome of `pushHistory`. */
export interface PushedHistory {
  /** The new history, which has been stored locally. */
  readonly history: History;
  /** Those of the `mirrors` passed to `pushHistory` that accepted the history. It excludes `followers`. */
  readonly pushed: readonly string[];
  /** An error with the mirror's name for each mirror that failed. */
  readonly failures: readonly CellError[];
  /** All mirrors that now have the history, including followers. */
  readonly updated: readonly UpdatedMirror[];
  readonly warnings: readonly string[];
}

/**
 * Changes an author's history and pushes it to all mirrors, after any missing packages of their services. A new line is
 * final, and is stored, once the first mirror has accepted it. Until then it can be signed again on top of another
 * machine's line, so a race causes no fork. Without mirrors, the line is only stored. Rethrows the errors of `change`,
 * and throws the mirrors' errors if all fail.
 */
export async function pushHistory(
  authority: PublicKey,
  mirrors: readonly string[],
  change: HistoryChange,
  { release, followers = [], sources = [] }: PushOptions = {},
): Promise<PushedHistory> {
  using journal = await PushJournal.open();
  // Sort the mirrors, so that two machines of one author contend for the same mirror first.
  const names = [...new Set(mirrors)].sort((a, b) => compareText(publicMirrorText(a), publicMirrorText(b)));
  const warnings = await journal.settle(authority);
  // A single mirror need not be asked in advance, since the push fetches its history.
  const asked = names.length === 1 && followers.length === 0 ? [] : [...names, ...followers];
  const responses = await askSources(authority, [...asked.map((name) => new GitMirror(name)), ...sources]);
  const known = await adoptValidParts(authority, responses);
  for (const response of responses.filter(({ source }) => source.kind === "mirror")) {
    orThrow(() => damageOf(authority, response, known), (error) => mirrorError(response.source.name, error));
  }
  if (names.length === 0) await storeHistory(change(storedHistory(authority)));
  const updated: UpdatedMirror[] = [];
  const failures: CellError[] = [];
  const unchanged: HistoryChange = (current) => current!;
  const next: HistoryChange = (current) =>
    updated.length > 0 ? current! : journal.lineAfter(current) ?? change(current);
  const { service, folder = process.cwd(), snapshots = new Map() } = release ?? {};
  const push = { authority, mirrors: [...names, ...followers], folder, service, snapshots, next, journal, warnings };
  for (const name of names) {
    const outcome = await pushToMirror(name, push);
    if (outcome instanceof CellError) failures.push(outcome);
    else updated.push(outcome);
  }
  const pushed = updated.map(({ name }) => name);
  if (pushed.length === 0 && failures.length > 0) {
    throw new CellError(failures[0]!.code, failures.map(({ message }) => message).join("\n"));
  }
  for (const name of followers) {
    const outcome = await pushToMirror(name, { ...push, service: undefined, snapshots: new Map(), next: unchanged });
    if (outcome instanceof CellError) warnings.push(`${outcome.message}. It lags until the next push`);
    else updated.push(outcome);
  }
  return { history: storedHistory(authority)!, pushed, failures, updated, warnings: [...new Set(warnings)] };
}
