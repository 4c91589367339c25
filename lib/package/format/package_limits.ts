import { GIB, KIB, MIB } from "../../base/mod.ts";

/** The maximum total size of a package's files, including code and assets. */
export const PACKAGE_BYTES_MAX = 2 * GIB;
/** The maximum number of files in a package. */
export const PACKAGE_FILES_MAX = 200_000;
/** The maximum size of `manifest.json`, which includes the schemas of the called services. */
export const MANIFEST_BYTES_MAX = 256 * MIB;

/**
 * The limits of a small package. Cell 0.3.0 knows no others. The registry takes no others, because its packages come
 * from strangers. The manifest of any other package has `largeBytes`.
 */
export const SMALL_PACKAGE = { bytesMax: 256 * MIB, filesMax: 32_768, manifestBytesMax: 64 * MIB } as const;
/** The name of a package that is not small, in messages. */
export const LARGE_PACKAGE = "a package above 256 MiB or 32,768 files";

/** The maximum size of a `cell.toml`, which normally has a few lines. */
export const CONFIG_BYTES_MAX = 64 * KIB;

/** The maximum number of environment variables of a service. */
export const VARIABLES_MAX = 1024;
/**
 * The maximum total size of a service's variables. It is Linux's limit for a single variable (MAX_ARG_STRLEN). The
 * variables are also stored, and every instance holds them.
 */
export const ENVIRONMENT_BYTES_MAX = 128 * KIB;
