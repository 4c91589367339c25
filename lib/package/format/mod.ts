/**
 * The layout of a package: its manifest, its limits, its platforms and its tree of files.
 * Every worker loads this part.
 */
export * from "./manifest.ts";
export { hasNativeMagic, MAGIC_BYTES, NATIVE_MARKS, ownPlatform, platformsOf, runsOn } from "./native_platform.ts";
export { assertRunsHere } from "./runs_here.ts";
export * from "./package_limits.ts";
export type { PinnedImage } from "./pinned_image.ts";
export { duplicatesIn, type PlatformPart } from "./platform_parts.ts";
export { CODE_NAME, serverFileIn } from "./server_files.ts";
export { sha256Of } from "./sha256.ts";
export { DATABASE_NAME, hasSqliteHeader, isInWalMode, JOURNAL_MODE_OFFSET } from "./sqlite_files.ts";
export {
  foldersOf,
  isBehindLink,
  isInnerName,
  LINKED_FOLDER,
  modesOf,
  PLATFORMS_FOLDER,
  PROJECT_FOLDER,
  type TreeManifest,
  usualMode,
  withPaths,
} from "./tree_manifest.ts";
