/**
 * From source files to a package that runs anywhere, and back.
 *
 * **Why a package.** Editing a source must not change a running service, a board must not need the compiler, and code
 * from another machine must be checkable. A package is a folder `packages/SHA256/` with the bundled code
 * (`service.js`), its schema (`schema.json`), the files that it imports as files, and `manifest.json`, which names the
 * service and the hash of every other file. The package is named after the hash of its manifest, so one hash vouches
 * for all of it: `sha256sum manifest.json` prints the folder's name.
 *
 * **Turned down.**
 * - An archive: it has to be unpacked before the runtime can load it.
 * - One hash over all bytes: it does not say which file was damaged.
 * - Version numbers as names: two builds could claim the same one.
 *
 * **The same sources give the same package**, on any path and in any order of builds. Comments, source texts, the
 * machine's paths and its environment stay out (`bundle.ts`), and tables are sorted (`manifest.ts`). So a deployment
 * that changes nothing is recognised.
 *
 * **All or nothing.** A package is written into a folder with another name, made durable, and renamed
 * (`package_draft.ts`). After a crash `prunePackages` removes the unfinished folder. A name never gets other content,
 * so readers need no lock, and the second of two writers finds the work done. The source may be edited while it is
 * read, so the schema is read before and after the code, until both are the same (`build_package.ts`).
 *
 * **A bundle or a tree** (`pack_code.ts`). Most services become one bundle with everything that they import by name.
 * "cell" and "cell:NAME" stay imports, and stacks show the source's files and lines. Code that depends on where its files
 * lie cannot be bundled: native addons, workers, computed imports, templates. Such a service is packed as a tree: its
 * files as they were, below `app/`, run as `cell run` runs them (`tree/`).
 *
 * **Bun's macros run in a child process** (`macro_process.ts`), because only a process can be ended in an endless loop. The
 * bundler first runs here with macros refused. So a source without macros starts no child and has no time limit.
 *
 * **Between machines** a package travels as a stream of its files (`archive.ts`), the manifest first. Once its hash is
 * the package's name, every following byte is known to be right or refused, and is written before the next comes.
 *
 * `cell.toml` (`service_config.ts`), `--env` and `--env-file` (`environment.ts`) are read here, because every value in
 * them can be wrong, and the answer has to say where.
 */
export { readArchive, storeArchive } from "./archive.ts";
export { ArchiveReader, PREFIX_BYTES } from "./archive_reader.ts";
export { buildPackage, type BuiltPackage } from "./build_package.ts";
export { type ClusterConfig, parseKeep, parseReplaceAfter } from "./cluster_config.ts";
export type { DependencyConfig } from "./dependency_config.ts";
export { checkEnvironment, parseEnvironment } from "./environment.ts";
export { macroFailuresOfTests, throwMacroFailure } from "./macro_failure.ts";
export { serveMacroRun } from "./macro_run.ts";
export { MANIFEST_FILE } from "./manifest.ts";
export { assertRunsHere } from "./native_platform.ts";
export {
  completePackage,
  openPackage,
  type Package,
  packageManifest,
  packagePath,
  packageSchema,
  verifiedPackage,
} from "./open_package.ts";
export {
  heldSourceFile,
  holdPackage,
  holdSource,
  isOffered,
  offeredPackages,
  trimOffered,
} from "./offered_packages.ts";
export { MANIFEST_BYTES_MAX } from "./package_limits.ts";
export { storedState } from "./package_draft.ts";
export { packageFiles, storeFiles } from "./package_files.ts";
export { prunePackages } from "./prune_packages.ts";
export { assertCapsidPaths, CONFIG_FILE, readServiceConfig, type ServiceConfig } from "./service_config.ts";
export { packRole, roleOf } from "./role_package.ts";
export { configIn, configOf, type SourceEntry, sourceEntry } from "./source_entry.ts";
export { isLinkIntoPackage, showFiles } from "./shown_files.ts";
export { type SourceSurvey, surveySource } from "./survey_source.ts";
export { runTrial } from "./trial_run.ts";
export { withPaths } from "./tree_manifest.ts";
