/**
 * This machine's knowledge of authors: which it trusts, their histories, and the keys with which it signs for its own
 * author.
 *
 * **Histories are stored locally.** The best history of each author is stored before anything is installed from it
 * (`stored_histories.ts`), and all sources are asked each time (`fetch_history.ts`). That exposes a mirror that rolls
 * back or forks. A mirror that withholds updates is exposed only by the age of the last line, so an author's agent
 * signs `alive` weekly.
 *
 * **Names are local.** `exchange` means the service of the one trusted author who has published that name
 * (`find_author.ts`), and `alice` is this machine's name for a key (`trusted_authors.ts`).
 *
 * `own_signer.ts` and `offline_author_key.ts` store the signing keys. `own_mirrors.ts` records which mirror gets which
 * service. `registry_file_mutex.ts` serializes changes to the files.
 */
export { authorityKeyOf, exportAuthority, readCarriedFile } from "./offline_author_key.ts";
export { askSources, currentHistory, type HistorySource, refreshHistory, storeBestHistory } from "./fetch_history.ts";
export { authorCalled, authorTitle, findService, knownAuthors, type SourcesOf } from "./find_author.ts";
export {
  adoptNextReleaseKey,
  existingSigner,
  newSigningKey,
  nextReleaseKey,
  noteOwnAuthor,
  type OwnAuthor,
  ownAuthor,
  type OwnSigner,
  ownSigner,
  requireHistory,
  signRecord,
} from "./own_signer.ts";
export * from "./own_mirrors.ts";
export { isNamedMirror, type MirrorContents } from "./named_mirror.ts";
export { bytesIfThere, readJsonFile } from "./read_registry_file.ts";
export { registrySettings } from "./registry_settings.ts";
export { assertSigned, sealOf, signedSources } from "./source_hash_check.ts";
export {
  storedAuthorities,
  storedHistory,
  storedHistoryBytes,
  storedHistoryStamp,
  storeHistory,
} from "./stored_histories.ts";
export { authorityOf, authorNameOf, distrustAuthor, OWN_NAME, trustAuthor, trustedAuthors } from "./trusted_authors.ts";
