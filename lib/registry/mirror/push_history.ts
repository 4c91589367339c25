import { CellError, compareText } from "../../base/mod.ts";
import { askSources, type HistorySource, storedHistory, storeHistory } from "../authors/mod.ts";
import type { History, PublicKey } from "../core/mod.ts";
import { GitMirror, mirrorError, publicMirrorText } from "./git_mirror.ts";
import { PushJournal } from "./push_journal.ts";
import { type HistoryChange, type NewRelease, pushToMirror } from "./push_to_mirror.ts";
import { adoptValidParts, damageOf } from "./valid_history_prefix.ts";

/** Further parts of a push. */
export interface PushOptions {
  readonly release?: NewRelease;
  /** Mirrors that are pushed to after one of the others has the history. Their failures are warnings. */
  readonly followers?: readonly string[];
  /** Places that get nothing, and may know a longer history. */
  readonly sources?: readonly HistorySource[];
}

/** The outcome of `pushHistory`. */
export interface PushedHistory {
  /** It is stored. */
  readonly history: History;
  /** The mirrors that have it now. */
  readonly pushed: readonly string[];
  /** For each other mirror, the reason with its name. */
  readonly failures: readonly CellError[];
  readonly warnings: readonly string[];
}

/**
 * Changes an author's history, and pushes it to all mirrors, after the packages that they lack. A new line counts, and is stored,
 * once the first mirror has taken it. Until then it can be signed anew on top of another machine's line, so a race makes no fork.
 * Without mirrors the line is only stored. Throws the errors of `change` as they are, and the mirrors' errors if all fail.
 */
export async function pushHistory(
  authority: PublicKey,
  mirrors: readonly string[],
  change: HistoryChange,
  { release, followers = [], sources = [] }: PushOptions = {},
): Promise<PushedHistory> {
  using journal = await PushJournal.open();
  // Two machines of one author must race at the same mirror.
  const names = [...new Set(mirrors)].sort((a, b) => compareText(publicMirrorText(a), publicMirrorText(b)));
  const warnings = await journal.settle(authority);
  // A single mirror shows its history when it is pushed to.
  const asked = names.length === 1 && followers.length === 0 ? [] : [...names, ...followers];
  const responses = await askSources(authority, [...asked.map((name) => new GitMirror(name)), ...sources]);
  const known = await adoptValidParts(authority, responses);
  for (const response of responses.filter(({ source }) => source.kind === "mirror")) {
    try {
      damageOf(authority, response, known);
    } catch (error) {
      throw mirrorError(response.source.name, error);
    }
  }
  if (names.length === 0) {
    return { history: await storeHistory(change(storedHistory(authority))), pushed: [], failures: [], warnings };
  }
  const pushed: string[] = [];
  const failures: CellError[] = [];
  const next: HistoryChange = (current) => pushed.length > 0 ? current! : journal.lineAfter(current) ?? change(current);
  const push = { authority, mirrors: [...names, ...followers], release, next, journal, warnings };
  for (const name of names) {
    const failure = await pushToMirror(name, push);
    if (failure === undefined) pushed.push(name);
    else failures.push(failure);
  }
  if (pushed.length === 0) throw new CellError(failures[0]!.code, failures.map(({ message }) => message).join("\n"));
  for (const name of followers) {
    const failure = await pushToMirror(name, push);
    if (failure !== undefined) warnings.push(`${failure.message}. It lags until the next push`);
  }
  return { history: storedHistory(authority)!, pushed, failures, warnings: [...new Set(warnings)] };
}
