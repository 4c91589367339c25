/**
 * Decides whether a file near a source file, such as its tsconfig.json, can be trusted, or whether another user could
 * have written it.
 *
 * **The problem.** A tsconfig.json, a package.json, a node_modules, a cell.toml or a `.cell/types` determines how the
 * source is resolved and compiled, and so which code runs. Cell finds them by searching upwards from the source. In
 * `/tmp`, or in any folder that several people share, that search finds files of other users.
 *
 * **The rule.** A file found this way is trusted if no other user could have created or changed it. It must belong to
 * this user, to root or to the owner of the source file, and only these users may have write access to the file and its
 * folder. An untrusted file is skipped with a warning, and the search continues above it.
 *
 * **A private ancestor is enough.** A folder that only these users can enter protects everything below it, whatever the
 * modes there are. This matters on the many mounted disks and shares where all files are world-writable and chmod has
 * no effect.
 *
 * **Files that the source imports by path** are not checked, except in a folder that several users can write. There,
 * `./part` could resolve to another user's TypeScript file instead of the source's own JavaScript file. Such an import
 * is refused (`untrusted_imports.ts`).
 *
 * **Groups.** Many systems give each user a private group and a umask of 002, so all their folders are group-writable.
 * Group access makes a file untrusted only if the group contains another user (`user_accounts.ts`).
 *
 * **Where the rule is applied.** `lib/schema/typescript` reads only a trusted tsconfig.json, and resolves only trusted
 * packages. The runtime gets its options from that file (`lib/service/loader/runtime_tsconfig.ts`). An untrusted file
 * that is imported dynamically is refused when it is loaded, in every thread of a service (`refuse_foreign_code.ts`).
 *
 * **One gap remains:** a file that another user adds to a shared folder while the service runs. The runtime sees it
 * after an import from that folder has failed, and does not consult plugins for a name without a dot.
 *
 * **Turned down.**
 * - Checking only the owner, as git does: other users can replace files in a folder that they can write.
 * - Trusting folders with the sticky bit: it keeps others from replacing a file, but not from adding a missing one.
 * - Prompting the user once for each folder: services start unattended.
 */
export { describeUser, sudoUser } from "./user_accounts.ts";
export { findAbove, foldersAbove, passedOver, realPath } from "./find_trusted_upwards.ts";
export { objectionToPackage } from "./untrusted_packages.ts";
export { FOREIGN_SOURCE, UntrustedImports } from "./untrusted_imports.ts";
export { UntrustedPackageFilter } from "./untrusted_package_filter.ts";
export { canOthersAddTo, inspectPath, usersThatCount } from "./ownership.ts";
export { assertOwnBuild } from "./own_build.ts";
export { markedRootOf, projectRootOf } from "./project_root.ts";
export type { Refusal } from "./import_refusal.ts";
export { foreignCodePlugins, refusalsAround, refuseForeignCode } from "./refuse_foreign_code.ts";
