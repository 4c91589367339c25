/**
 * The registry: services as signed packages, stored in git and fetched from any node that has them.
 *
 * **Trust comes from the author's key; locations are only hints.** An author is an Ed25519 key, the authority.
 * Everything that an author has published is one file, a chain of signed lines (`core/`). A line names a package by its
 * hash. So mirrors and peers need not be trusted: they can withhold data, but cannot change it. Turned down: a server
 * with accounts, because it is one more thing to run and to trust; and signed git commits, because peers have no
 * commits, and several authors share one branch.
 *
 * **Parts**, each of which imports only earlier ones:
 *
 *     core/     the rules of histories and of dependency resolution, without I/O
 *     git/      a git client
 *     authors/  the trusted authors, their stored histories, and this machine's signing keys
 *     build/    reproducible builds, and the source files that are published with a package
 *     mirror/   reads from git mirrors and pushes to them
 *     peers/    serves packages to other nodes and fetches them from there
 *     install/  installs a release with its dependencies
 *     publish/  signs and pushes the lines of this machine's author
 *
 * `search_services.ts` and `verify_release.ts` use these parts for `cell registry search` and `cell registry verify`.
 *
 * **Files in the home:**
 *
 *     registry/offered/HASH             marks a package that this node serves
 *     registry/sources/HASH             that package's sources
 *     registry/used/1.KEY.SERVICE       marks a service to seed                      lib/open/seed/used_services.ts
 *     registry/hosted/1.SERVICE         the author of a deployed open service        lib/open/host/service_author.ts
 *     registry/owners/NAME              the service whose files `data/NAME` holds
 *     registry/pushing.json             a line that is being pushed to a mirror      mirror/push_journal.ts
 *     registry/trusted.json             names, keys and mirrors of trusted authors
 *     registry/authors/7a/7a8f...       the stored histories, laid out as in a mirror
 *     keys/registry-release.pem         this machine's release key                     authors/own_signer.ts
 *     keys/registry-authority.pem       the authority's key, until it is exported
 *     keys/registry-author.json         the author for whom this machine signs, and the mirrors
 *
 * The signature library and the git library load on first use, not when this module is imported.
 */
export * from "./publish/mod.ts";
export {
  authorityKeyOf,
  authorityOf,
  authorNameOf,
  authorTitle,
  currentHistory,
  distrustAuthor,
  existingSigner,
  exportAuthority,
  findService,
  forgetOwnMirrors,
  type HistorySource,
  knownAuthors,
  noteOwnAuthor,
  OWN_NAME,
  ownAuthor,
  ownSigner,
  refreshHistory,
  registrySettings,
  requireHistory,
  storedAuthorities,
  storedHistory,
  storedHistoryStamp,
  trustAuthor,
  trustedAuthors,
} from "./authors/mod.ts";
export { authorCalled, readJsonFile } from "./authors/mod.ts";
export { type SearchHit, searchRegistry } from "./search_services.ts";
export {
  admissionOf,
  authorPath,
  claimedVouchOf,
  type History,
  isUsableKey,
  keysInForce,
  latestVouchesOf,
  lineText,
  openReleasesOf,
  proposalText,
  type PublicKey,
  type PublishedRelease,
  recordText,
  releasesByService,
  releasesOf,
  shortKey,
  SignaturesMissing,
  stalenessOf,
  vouchedHostsOf,
  vouchFor,
  vouchText,
  warningsOf,
} from "./core/mod.ts";
export { layOut, serveBuild } from "./build/mod.ts";
export { GitMirror, mirrorText, publicMirrorText, type PushedHistory } from "./mirror/mod.ts";
export { verifyRelease } from "./verify_release.ts";
export * from "./install/mod.ts";
export {
  ADDRESS_DOWNLOADS_MAX,
  announcePort,
  announceToDht,
  authorPeers,
  callDht,
  DhtAnnouncements,
  dhtPeers,
  dhtProviders,
  DOWNLOADS_MAX,
  fetchOpenPackage,
  fetchWholeItem,
  hasAgent,
  hasDht,
  historySourceOf,
  inTurns,
  peerHistorySources,
  type PeerSource,
  relayedAddresses,
  serveItem,
  startItemServer,
  startItemSocket,
  whyDhtIsAlone,
} from "./peers/mod.ts";
