/**
 * The rules of the registry, without I/O: what a history is, which of two histories wins, and which releases to
 * install. The time is passed as an argument. `docs/internals/registry-format.md` states the same rules for other
 * verifiers.
 *
 * **A history** is one author's file: lines of JSON and signatures, each with its number and the hash of the previous
 * line (`author_history.ts`). The authority's key signs only `keys` lines, which name the keys that sign all other
 * lines. So the authority's key need not be on any machine that publishes.
 *
 * **A history is append-only.** A shorter history is a rollback, and a diverging one is a fork. The exception is a
 * branch that begins with the authority's latest `keys` line (`compare_histories.ts`): it cancels the lines that a
 * stolen release key has signed (`revoke_key.ts`).
 *
 * **No source is trusted** (`choose_history.ts`). All sources are asked, and the history that is at least as good as
 * every other wins.
 *
 * **Resolution has no version ranges** (`resolve_releases.ts`). A release fits a caller if its schema accepts the
 * schema that the caller was compiled against.
 *
 * **One library verifies all signatures** (`record_signature.ts`), although `node:crypto` is faster. Ed25519 libraries
 * disagree on crafted signatures, so with two an author could show different machines different histories.
 */
export { appendProposal, appendRecord, appendVouch, proposalText, SignaturesMissing } from "./append_record.ts";
export { assertCurrent, stalenessOf, warningsOf } from "./assert_current_history.ts";
export { type History, keysInForce, parseHistory, readHistory, sharedLines, skimHistory } from "./author_history.ts";
export { type PublishedRelease, releasesByService, releasesOf } from "./author_releases.ts";
export { compareHistories } from "./compare_histories.ts";
export { HistoryError } from "./history_error.ts";
export { type HistoryLine, lineText, parseLine } from "./history_line.ts";
export { chooseHistory, type HistoryChoice, type SourceName, type SourceResponse } from "./choose_history.ts";
export { HISTORY_BYTES_MAX, LINE_BYTES_MAX, MIRRORS_MAX } from "./record_limits.ts";
export { isSignedBy, isUsableKey, type SigningKey, signingKeyOf } from "./record_signature.ts";
export {
  authorPath,
  type KeysBody,
  type Openness,
  type PublicKey,
  type RecordBody,
  recordText,
  type ReleaseBody,
  type ReleaseDependency,
  shortKey,
  type SourceSeal,
  type Vouch,
} from "./registry_record.ts";
export { type LockedRelease, type ReleaseCatalog, resolveReleases, type Want } from "./resolve_releases.ts";
export { admissionOf, isAfterRevocation, revokeKey } from "./revoke_key.ts";
export { bestClaim, type Claim, matchServices, queryWords, type ServiceMatch } from "./match_search_query.ts";
export { latestVouchesOf, openReleasesOf, vouchedHostsOf, vouchFor, vouchText } from "./open_service.ts";
export { claimedVouchOf } from "./vouch_line.ts";
