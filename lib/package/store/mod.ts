/** Writes, opens, sends and prunes the packages of the home. */
export { readArchive, storeArchive } from "./archive.ts";
export { ArchiveReader, PREFIX_BYTES } from "./archive_reader.ts";
export { derivePackage } from "./derive_package.ts";
export { atOnce, inTurns } from "./disk_steps.ts";
export { latestPackage } from "./earlier_packages.ts";
export {
  chunksOf,
  type FileContent,
  hashing,
  headOf,
  SETTLED_AGE_MS,
  type SourceFile,
  sourceFile,
} from "./file_content.ts";
export { nativeExcerpt } from "./native_excerpt.ts";
export {
  completePackage,
  hasManyFiles,
  isLargeAndFresh,
  openPackage,
  type Package,
  packageManifest,
  packagePath,
  packageSchema,
  serviceFiles,
  verifiedPackage,
} from "./open_package.ts";
export { allowsLinks, isStoredWhole, type StoredPackage } from "./package_draft.ts";
export { packageFiles, storeFiles } from "./package_file_contents.ts";
export * from "./packages_offered_to_peers.ts";
export * from "./prune_packages.ts";
export { protectsPackages, unshareFiles } from "./unshare_files.ts";
export { packageHash, writePackage } from "./write_package.ts";
export { assertStaysWritable } from "./writable_paths.ts";
