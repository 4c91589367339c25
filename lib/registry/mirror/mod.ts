/**
 * Git repositories as mirrors of the registry. `git_mirror.ts` reads histories, packages and source files from one.
 *
 * `push_history.ts` changes an author's history and pushes it to all mirrors. A new line counts once a mirror has taken
 * it, so two machines of one author make no fork. `push_journal.ts` records the push that is under way, for a publisher
 * that is killed. `valid_history_prefix.ts` finds the valid lines at the start of a damaged file.
 */
export { GitMirror, mirrorText, packageRef } from "./git_mirror.ts";
export { type HistoryChange, type PushedHistory, pushHistory } from "./push_history.ts";
