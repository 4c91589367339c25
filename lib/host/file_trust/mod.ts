/**
 * Decides whether a file around a source file, such as its tsconfig.json, may be trusted, or could be another user's.
 *
 * **The problem.** A tsconfig.json, a package.json, a node_modules, a cell.toml or a `.cell/types` decides what the
 * source beside it means, and so what runs. Cell finds them by walking up from the source. In `/tmp`, or in any folder
 * that several people share, that walk meets files of other users.
 *
 * **The rule.** A file that is found this way counts if nobody else could have put it there or changed it. It must
 * belong to this user, to root or to the owner of the source file, and only these may be able to write the file and its
 * folder. A file that does not count is passed over with a warning, and the walk goes on above it.
 *
 * **Closed from above.** A folder that only these users can enter closes everything below it, whatever the modes there are.
 * On many mounted disks and shares all files are open to everybody, and chmod changes nothing.
 *
 * **Files that the source names by a path** are the source's own business, except in a folder that several users can
 * write. There `./part` may mean another user's TypeScript instead of the source's own JavaScript. Such an import is
 * refused (`untrusted_imports.ts`).
 *
 * **Groups.** Many systems give each user a group of their own and a umask of 002, so the group can write all their
 * folders. A group counts as other users as soon as anybody else is in it (`user_accounts.ts`).
 *
 * **Where the rule is applied.** `lib/schema/typescript` reads only a tsconfig.json that counts, and finds no packages
 * that do not. The runtime gets its options from that file (`lib/service/loader/runtime_tsconfig.ts`). A foreign file that
 * only running code asks for is refused when it is loaded, in every thread of a service (`refuse_foreign_code.ts`).
 *
 * **One gap remains:** a file that another user adds to a shared folder while the service runs. The runtime sees it
 * after an import has failed there, and asks no plugin about a name without a dot.
 *
 * **Turned down.**
 * - Checking the owner alone, as git does: in a folder that others can write, they replace files.
 * - The sticky bit as an excuse: it keeps others from replacing a file, not from adding a missing one.
 * - Asking the user once for each folder: services start without anybody who could answer.
 */
export { describeUser, sudoUser } from "./user_accounts.ts";
export { findAbove, foldersAbove, passedOver, realPath } from "./find_trusted_upwards.ts";
export { objectionToPackage } from "./untrusted_packages.ts";
export { FOREIGN_SOURCE, UntrustedImports } from "./untrusted_imports.ts";
export { UntrustedPackageFilter } from "./untrusted_package_filter.ts";
export { canOthersAddTo, inspectPath, usersThatCount } from "./ownership.ts";
export { markedRootOf, projectRootOf } from "./project_root.ts";
export type { Refusal } from "./import_refusal.ts";
export { foreignCodePlugins, refusalsAround, refuseForeignCode } from "./refuse_foreign_code.ts";
