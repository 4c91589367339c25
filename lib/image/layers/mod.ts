/**
 * Applies layers to a folder, by the OCI image specification. The library `tar` parses the archives, and touches no file.
 *
 * **A layer is untrusted.** The folder of each entry, whiteout and hard link's target is looked up as if the root were `/`, so
 * `..` and symbolic links end there. The last name of a path is never followed: an existing file is removed, and the new one
 * created exclusively. No other process writes the folder meanwhile. `format/limits.ts` bounds sizes and counts.
 *
 * **All files belong to the user who unpacks them**, and that user may read and write them. Owners, setuid and setgid bits,
 * extended attributes, devices, named pipes and the times of folders are dropped. The times of files stay, because Python's
 * compiled files depend on them.
 */
export { compressionOf } from "./decompress.ts";
export { RootWriter } from "./root_writer.ts";
export { BLOCK_BYTES, padded, tarParser } from "./read_tar.ts";
