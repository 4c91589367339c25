/**
 * Git repositories as mirrors of the registry. `git_mirror.ts` reads histories, packages and source files from a
 * mirror.
 *
 * `push_history.ts` changes an author's history and pushes it to all mirrors. A new line is final only once a mirror
 * has accepted it, so two machines of one author cannot create a fork, provided that they have the same mirrors and the
 * first one answers. `push_journal.ts` records the push in progress, in case the publisher is killed.
 * `valid_history_prefix.ts` finds the valid lines at the start of a damaged file.
 *
 * `push_to_mirror.ts` does the work for one mirror. `history_ref.ts` keeps the history off the branches of a project.
 *
 * A mirror gets only the services for which the author has named it, because a source may be private.
 * `missing_packages.ts` finds the packages of those services that the mirror must get before the history.
 * `mirror_services.ts` chooses the mirrors for a `publish` that names none.
 */
export { GitMirror, mirrorText, packageRef, publicMirrorText } from "./git_mirror.ts";
export { defaultMirrors } from "./mirror_services.ts";
export { treeBytes } from "./missing_packages.ts";
export { type PushedHistory, pushHistory } from "./push_history.ts";
export type { HistoryChange, UpdatedMirror } from "./push_to_mirror.ts";
