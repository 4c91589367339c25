/**
 * The registry: services as signed packages, kept in git and fetched from any node that has them.
 *
 * **The author's key decides; places are hints.** An author is an Ed25519 key, the authority. All that it has published is one
 * file, a chain of signed lines (`core/`). A line names a package by its hash. So mirrors and peers need no trust: they can
 * withhold, but not change. Turned down: a server with accounts, because it is one more thing to run and to believe; signed git
 * commits, because peers have no commits, and several authors share one branch.
 *
 * **This machine remembers.** The best history of each author is stored before anything is installed from it
 * (`stored_histories.ts`), and all sources are asked each time (`ask_sources.ts`). That exposes a mirror that rolls back or
 * forks. Only the age of the last line exposes one that freezes, so an author's agent signs `alive` weekly.
 *
 * **Names are local.** `exchange` means the service of the one trusted author who has that name (`find_author.ts`), and `alice`
 * is this machine's word for a key (`trusted_authors.ts`).
 *
 * **Anybody can build the same bytes** (`build/`). Publishing builds a copy of exactly the files that were read, and pushes that
 * copy beside the package (`git/`). A new line counts once a mirror has taken it, so two machines of one author make no fork.
 *
 * **Every node that has a package is a mirror** (`peers/`). It lends items to its cluster through the agents, and to strangers over
 * HTTP. All holders race. Installing (`install/`) resolves, fetches, plans names and species,
 * and hands the result to the agent, which marks each release for the sandbox.
 *
 *     registry/offered/HASH             marks a package that this node lends
 *     registry/sources/HASH             its sources
 *     registry/owners/NAME              the service whose files `data/NAME` holds
 *     registry/pushing.json             a line that is on its way to a mirror        push_journal.ts
 *     registry/trusted.json             names, keys and mirrors of trusted authors
 *     registry/authors/7a/7a8f...       the stored histories, laid out as in a mirror
 *     keys/registry-release.pem         this machine's release key                     own_signer.ts
 *     keys/registry-authority.pem       the authority's key, until it is exported
 *     keys/registry-author.json         the author for whom it signs, and the mirrors
 *
 * Importing this room loads neither the curve nor git: their first use does.
 */
export { type Amendment, readProposal, signAlive, signProposal, withdrawRelease } from "./amend_history.ts";
export { authorityKeyOf, exportAuthority } from "./authority_file.ts";
export { addKey, type KeyChange, removeKey, revokeStolenKey } from "./change_keys.ts";
export { signAliveIfDue } from "./alive_if_due.ts";
export { type SearchHit, searchRegistry } from "./search_services.ts";
export { currentHistory, refreshHistory } from "./ask_sources.ts";
export {
  admissionOf,
  authorPath,
  isUsableKey,
  keysInForce,
  lineText,
  type PublicKey,
  recordText,
  releasesOf,
  shortKey,
  SignaturesMissing,
  warningsOf,
} from "./core/mod.ts";
export { authorTitle, findService, knownAuthors } from "./find_author.ts";
export { existingSigner, forgetOwnMirrors, noteOwnAuthor, ownSigner, requireHistory } from "./own_signer.ts";
export { storedHistory } from "./stored_histories.ts";
export { authorityOf, authorNameOf, distrustAuthor, OWN_NAME, trustAuthor, trustedAuthors } from "./trusted_authors.ts";
export { serveBuild } from "./build/build_apart.ts";
export { layOut } from "./build/package_source.ts";
export { GitMirror, mirrorText } from "./mirror/git_mirror.ts";
export type { PushedHistory } from "./mirror/push_history.ts";
export { publishService } from "./publish_service.ts";
export { verifyRelease } from "./verify_release.ts";
export { installByName } from "./install/install_by_name.ts";
export { ownReleases, renamedService } from "./install/installed_names.ts";
export { emptyLock } from "./install/lock_file.ts";
export type { InstallOutcome } from "./install/checked_install.ts";
export { type DependencyOptions, provideDependencies } from "./install/project_dependencies.ts";
export { announceToDht } from "./peers/announce_holdings.ts";
export { serveItem } from "./peers/lend_item.ts";
export { startItemServer } from "./peers/lending_server.ts";
export { peerHistorySources } from "./peers/peer_sources.ts";
