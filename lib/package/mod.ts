/**
 * Builds packages from source files, and stores, sends and opens them.
 *
 * **Why a package.** Editing a source must not change a running service, a board must not need the compiler, and code
 * from another machine must be verifiable. A package is a folder `packages/SHA256/` with the bundled code
 * (`service.js`), its schema (`schema.json`), the assets that the code imports as files, and `manifest.json`, which has
 * the service's name and the hash of every other file. The package is named after the hash of its manifest, so one hash
 * covers all of it: `sha256sum manifest.json` prints the folder's name.
 *
 * **Turned down.**
 * - An archive: it has to be unpacked before the runtime can load it.
 * - One hash over all bytes: it does not show which file was damaged.
 * - Version numbers as names: two builds could claim the same number.
 *
 * **Builds are reproducible**, at any path and in any order. A package has no comments, source texts, machine paths or
 * environment (`bundler/bundle.ts`), and its tables are sorted (`format/manifest.ts`). So Cell recognises a deploy that
 * changes nothing. Only one input comes from outside the sources: the method names of a service that is imported as a
 * whole and whose types the project has not recorded (`record_imports.ts`).
 *
 * **Writes are atomic.** A package is written to a temporary folder, synced, and renamed (`store/package_draft.ts`).
 * After a crash, `prunePackages` removes the unfinished folder. Packages are immutable, so readers need no lock, and
 * the second of two writers finds the work done. The source may be edited during a build, so the schema is read before
 * and after the code, until both reads agree (`build_package.ts`).
 *
 * **A bundle or a tree** (`pack_bundle_or_tree.ts`). Most services become one bundle with everything that they import
 * by name. "cell" and "cell:NAME" stay imports, and stack traces show the source's files and lines. Code that depends
 * on the location of its files cannot be bundled: native addons, workers, computed imports, templates. Such a service
 * is packed as a tree: its original files below `app/`, which run as they do under `cell run` (`unbundled/`). Foreign
 * programs and sites are packed as trees too.
 *
 * **A package may have a part for each platform** (`format/platform_parts.ts`). Every node stores all parts, so a release
 * has one hash, and any node can hand it to any other. Turned down: a hash for each platform. Fetching, rollback, pruning
 * and backups would each need a rule for it, and the last node of a platform would take its package with it.
 *
 * **All releases of a service share one working directory**, the data folder (`working_directory/`). It has a link for
 * each packed file of each running release. While releases overlap, the links lead through a view, and each process has
 * the view of its own release mounted there. Workers change the links, since the agent must not write where a sandboxed
 * service can plant symlinks.
 *
 * **Bun's macros run in a child process** (`bundler/bun_macros/spawn_bundler.ts`), because only a process can be killed in an
 * endless loop. The bundler first runs in this process with macros disabled. So a source without macros starts no child
 * and has no time limit.
 *
 * **Between machines** a package is sent as a stream of its files (`store/archive.ts`), with the manifest first. The
 * receiver checks the manifest against the package's name. It can then verify every later file, and writes each chunk
 * before it reads the next.
 *
 * **Packages share their unchanged files** as hard links (`store/earlier_packages.ts`). A file is hashed before it is
 * shared, so a new package inherits no damage. Each package remains a whole folder: there is no index or reference count,
 * and an older Cell opens it. Only the sandbox keeps a program from writing through a link, because an owner can change
 * a file's mode and root ignores it. So a package gets copies before its code runs without one (`store/unshare_files.ts`).
 *
 * **A build hashes only the sources that have changed** (`store/known_hashes.ts`). It knows the others by their size,
 * times and inode. It still hashes the stored files that it shares, since no later step could repair them from the source.
 *
 * **An agent hashes a package at most once in a deploy.** Later steps only look for touched files
 * (`store/recent_checks.ts`), or for nothing if it `isLargeAndFresh`. Each worker hashes all files before it starts.
 * One exception to hashing a shared file follows from that: a node that fetches a large package of a service hashes
 * only the linked files that were written to. If a worker then fails, the agent verifies and repairs the package, and
 * after finding damage it skips no hash until it restarts.
 *
 * **A package above 256 MiB or 32,768 files says so in its manifest** (`largeBytes`). Older nodes and the registry refuse
 * it for that, and a worker gets more time to open it. Files are read in chunks, so memory grows only with their number.
 *
 * **No package blocks the agent.** On a slow machine, checking, sending, storing or removing thousands of files takes
 * longer than peers wait for a heartbeat. So this work is done in steps, and the agent answers between them
 * (`store/disk_steps.ts`).
 *
 * This module also parses `cell.toml` (`config/cell_keys.ts`), `--env` and `--env-file`
 * (`environment/parse_environment.ts`). Any value in them can be wrong, and the error has to give its position.
 *
 * **A new key of `cell.toml`** is one row of `CELL_KEYS`, with the first version that obeys it. The manifest's
 * `settings` hold its value as it was written. An older node refuses the package (`config/version_needs.ts`).
 *
 * **The parts.** Each imports only parts that stand above it in this list.
 *
 *     format/             the manifest and its limits
 *     environment/        reads the variables
 *     data_policy/        what the keys of `[cell.data]` mean for writes and failovers; pure
 *     config/             reads `cell.toml`
 *     databases/          the table of database servers
 *     store/              writes, opens, sends and prunes the packages of the home
 *     working_directory/  links the files of the running releases into the data folder
 *     bundler/            makes a bundle
 *     npm_trial/          loads npm packages on trial
 *     unbundled/          makes a tree
 */
export * from "./config/mod.ts";
export * from "./store/mod.ts";
export { type BuildOptions, buildPackage, type BuiltPackage } from "./build_package.ts";
export type { FoundImage } from "./found_image.ts";
export { ERROR_PAGE_FILE } from "./error_page.ts";
export * from "./format/mod.ts";
export * from "./environment/mod.ts";
export * from "./bundler/mod.ts";
export { packRole, roleOf } from "./built_in_role_package.ts";
export * from "./find_source_entry.ts";
export * from "./working_directory/mod.ts";
export { type BuildInputs, listBuildInputs } from "./list_build_inputs.ts";
export type { NativeCode, NativeFile } from "./native_code.ts";
export * from "./npm_trial/mod.ts";
export { assertDatabasesArrive, keptDatabaseError, seededDatabases } from "./seeded_databases.ts";
export type { DeployedImports } from "./unchanged_imports.ts";
export { assertNothingBesideCode } from "./written_beside_code.ts";
export { digestsOf, imageOfPackage, imagesOf, type ReleaseImage } from "./release_image.ts";
export { hostFoldersOf, singleFileAdvice, usedHostFoldersOf } from "./host_folders.ts";
