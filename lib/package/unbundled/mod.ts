/**
 * Packs a service whose code depends on the location of its files.
 *
 * **The problem.** A native addon loads its libraries from its own folder. pdfkit reads its fonts, pino starts a thread
 * from a file, and TypeORM imports its driver by a computed name. In a bundle, all of these look in the wrong place.
 *
 * **The solution.** The package holds the original files in their original folders, and an instance runs them as `cell
 * run` does. Nothing is rewritten, so the only question is which files are needed (`pack_tree.ts`):
 *
 * 1. Every file that the bundler reaches from the entry.
 * 2. The files that the user's code names by a path relative to its own location (`file_references.ts`,
 *    `path_evaluator.ts`), and those of `[cell] files`. The imports of code among these files are followed too.
 * 3. All files of each npm package that depends on its location, with the packages that its manifest names
 *    (`npm_packages.ts`). This also applies to `[cell] external`, and to dependencies that the user's code names in a
 *    string.
 * 4. The files that the npm packages open while they are loaded in a trial start (`npm_trial_start.ts`).
 *
 * Steps 2 to 4 are heuristics, so they stay within the project and omit what `[cell] files` excludes.
 *
 * A second trial loads the npm packages from the stored package. So an npm package that cannot run there fails the
 * deploy.
 *
 * **A foreign program or a site** has no imports to follow, so its whole folder is the package (`pack_folder.ts`).
 * The package of an image has only the files that are mounted into it (`pack_mounts.ts`).
 *
 * **Turned down** (decision 0045): a bundle beside copied packages, which would load a shared dependency twice; copying
 * all of `node_modules`; and running the user's own code in a trial, which would migrate databases and send mail.
 */
export { packFolder } from "./pack_folder.ts";
export { packMounts } from "./pack_mounts.ts";
export { listTreeInputs, packTree } from "./pack_tree.ts";
export { filesMatching } from "./file_patterns.ts";
export { gitignoreFilter } from "./folder_files.ts";
export { databasesNamedIn } from "./database_files.ts";
export { hasLinkOnTheWay } from "./data_paths.ts";
export type { CodeRequest, PackedCode } from "./packed_code.ts";
export { ignoredInMount } from "./left_out_files.ts";
export { leftOutOutputWarnings } from "./left_out_outputs.ts";
