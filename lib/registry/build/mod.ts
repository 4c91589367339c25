/**
 * Reproducible builds: anybody can build the same bytes from the source files of a release.
 *
 * Publishing builds a copy of exactly the files that were read (`collect_source.ts`), and pushes that copy beside the package
 * (`source_archive_format.ts`). A build that depends on anything else is refused (`reproducible_input_files.ts`).
 * Publisher and verifier both build in a child process with an empty home (`isolated_build.ts`), which loads
 * `collect_source.ts` and `rebuild_source.ts` on demand.
 *
 * Turned down: publishing a commit and installing from npm, which runs scripts and fails when a package is gone; and
 * publishing the whole folder, which may hold secrets.
 */
export type { WorkingSource } from "./collect_source.ts";
export { earlierRuntime, hadEarlierRuntime } from "./earlier_runtime.ts";
export { buildIsolated, type IsolatedBuild, serveBuild } from "./isolated_build.ts";
export * from "./source_archive_format.ts";
