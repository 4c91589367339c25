import { CellError, MS } from "../../base/mod.ts";
import { type Change, type GitFiles, parseGitAddress, RemoteGitRepository } from "../git/mod.ts";
import { askSources, type HistorySource, storeBestHistory, storedHistory, storeHistory } from "../authors/mod.ts";
import {
  authorPath,
  chooseHistory,
  type History,
  type PublicKey,
  recordText,
  shortKey,
  type SourceResponse,
} from "../core/mod.ts";
import { GitMirror, MAIN_REF, mirrorError } from "./git_mirror.ts";
import { PushJournal } from "./push_journal.ts";
import { assertNothingUnread, validPart } from "./valid_history_prefix.ts";

/** Each lost push is another publisher's success, so five publishers at once all get through. */
const PUSHES_MAX = 5;
/** The longest pause after the first lost push; it grows with each. The winner may still hold the server's lock. */
const PAUSE_MS_MAX = 100 * MS;
const FORK_ADVICE = "The authority ends a fork by signing keys where the branches part: cell registry key --help";

/** Makes the next history of the best known one. It is called again after a lost race, so it must store nothing. */
export type HistoryChange = (current: History | undefined) => History;

/** Further parts of a push. */
export interface PushOptions {
  /** Commits without a parent, by ref. A mirror gets them before the line that names them. */
  readonly snapshots?: ReadonlyMap<string, GitFiles>;
  /** Mirrors that get the history alone, after one of the others has it. Their failures are warnings. */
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
 * Changes an author's history, and pushes it to all mirrors. A new line counts, and is stored, once the first mirror has taken
 * it. Until then it can be signed anew on top of another machine's line, so a race makes no fork. Without mirrors the line is
 * only stored. Throws the errors of `change` as they are, and the mirrors' errors if all fail.
 */
export async function pushHistory(
  authority: PublicKey,
  mirrors: readonly string[],
  change: HistoryChange,
  { snapshots = new Map(), followers = [], sources = [] }: PushOptions = {},
): Promise<PushedHistory> {
  using journal = await PushJournal.open();
  // Two machines of one author must race at the same mirror.
  const names = [...new Set(mirrors)].sort();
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
  for (const name of names) {
    const failure = await pushTo({ name, authority, snapshots, next, journal, warnings });
    if (failure === undefined) pushed.push(name);
    else failures.push(failure);
  }
  if (pushed.length === 0) throw new CellError(failures[0]!.code, failures.map(({ message }) => message).join("\n"));
  for (const name of followers) {
    const failure = await pushTo({ name, authority, snapshots: new Map(), next, journal, warnings });
    if (failure !== undefined) warnings.push(`${failure.message}. It lags until the next push`);
  }
  return { history: storedHistory(authority)!, pushed, failures, warnings };
}

/** Stores the best history among the responses, the valid starts of damaged files included, and resolves to it. */
async function adoptValidParts(
  authority: PublicKey,
  responses: readonly SourceResponse[],
): Promise<History | undefined> {
  const { history, reports } = await storeBestHistory(authority, responses);
  const damaged = responses.filter((_, index) => reports[index]!.state === "damaged");
  if (damaged.length === 0) return history;
  return (await storeBestHistory(authority, damaged.map((response) => validPart(authority, response, history))))
    .history;
}

/** Describes the damage of a response; undefined if it has none. Throws as `assertNothingUnread`. */
function damageOf(authority: PublicKey, response: SourceResponse, known: History | undefined): string | undefined {
  const { state, text } = chooseHistory(authority, known, [response]).reports[0]!;
  if (state !== "damaged" || !(response.answer instanceof Uint8Array)) return undefined;
  assertNothingUnread(response.answer, text, known);
  return text;
}

/** The work for one mirror. */
interface Push {
  readonly name: string;
  readonly authority: PublicKey;
  readonly snapshots: ReadonlyMap<string, GitFiles>;
  readonly next: HistoryChange;
  readonly journal: PushJournal;
  readonly warnings: string[];
}

/** Resolves to the mirror's error, if it fails. Throws the errors of `next`: no other mirror would help. */
async function pushTo({ name, authority, snapshots, next, journal, warnings }: Push): Promise<CellError | undefined> {
  let history: History | undefined;
  let isOwnFault = false;
  const edit: Change = async (found) => {
    isOwnFault = true;
    const response = { source: { name, kind: "mirror" }, answer: found } as const;
    const known = await adoptValidParts(authority, [response]);
    isOwnFault = false;
    const damage = damageOf(authority, response, known);
    isOwnFault = true;
    history = next(known);
    isOwnFault = false;
    const valid = damage === undefined ? response : validPart(authority, response, known);
    const { state, text } = chooseHistory(authority, history, [valid]).reports[0]!;
    if (state === "forked") throw new CellError("DATA_LOSS", `it ${text}. ${FORK_ADVICE}`);
    if (damage !== undefined) warnings.push(`mirror ${name} ${damage}; the file is replaced`);
    else if (state === "current") return undefined;
    if (history !== known) journal.begin(name, history);
    return {
      content: history.bytes,
      message: `Sign ${recordText(history.lines.at(-1)!.record)} as ${shortKey(authority)}`,
    };
  };
  try {
    const repository = new RemoteGitRepository(parseGitAddress(name));
    for (const [ref, files] of snapshots) await untilNotLost(() => repository.snapshot(ref, files, ref));
    await untilNotLost(async () => {
      const outcome = await repository.change(MAIN_REF, authorPath(authority), edit);
      if (outcome === "lost") journal.end(name);
      return outcome;
    });
  } catch (error) {
    if (isOwnFault) throw error;
    const failure = mirrorError(name, error);
    // After any other error the mirror may have taken the line.
    if (failure.code === "PERMISSION_DENIED" || failure.code === "UNAUTHENTICATED") journal.end(name);
    return failure;
  }
  await storeHistory(history!);
  journal.end();
  return undefined;
}

async function untilNotLost(push: () => Promise<string>): Promise<void> {
  for (let pushes = 1; await push() === "lost"; pushes++) {
    if (pushes === PUSHES_MAX) {
      throw new CellError("ABORTED", `other pushes came first ${PUSHES_MAX} times, or its ref is locked. Try again`);
    }
    await Bun.sleep(Math.random() * PAUSE_MS_MAX * pushes);
  }
}
