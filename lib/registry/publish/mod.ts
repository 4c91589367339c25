/**
 * Adds lines to the history of this machine's author, and pushes them to the mirrors.
 *
 * `publish_release.ts` builds and signs a release. `amend_history.ts` signs withdrawals, `alive` lines and the proposals of other
 * signers, `vouch_for_host.ts` signs vouches, and `change_keys.ts` adds, removes and revokes release keys. The agent calls `sign_alive_if_due.ts`, which has a child
 * process sign `alive` once the last line is a week old.
 */
export { type Amendment, readProposal, signAlive, signProposal, withdrawRelease } from "./amend_history.ts";
export { addKey, type KeyChange, removeKey, revokeStolenKey } from "./change_keys.ts";
export { type Publication, publishRelease } from "./publish_release.ts";
export { vouchForHost } from "./vouch_for_host.ts";
export { signAliveIfDue } from "./sign_alive_if_due.ts";
