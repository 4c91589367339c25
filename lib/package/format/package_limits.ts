import { KIB, MIB } from "../../base/mod.ts";

/** The maximum total size of a package's files, including code and assets. */
export const PACKAGE_BYTES_MAX = 256 * MIB;
/** The maximum number of files in a package. */
export const PACKAGE_FILES_MAX = 32_768;
/** The maximum size of `manifest.json`, which includes the schemas of the called services. */
export const MANIFEST_BYTES_MAX = 64 * MIB;
/** The maximum size of a `cell.toml`, which normally has a few lines. */
export const CONFIG_BYTES_MAX = 64 * KIB;

/** The maximum number of environment variables of a service. */
export const VARIABLES_MAX = 1024;
/**
 * The maximum total size of a service's variables. It is Linux's limit for a single variable (MAX_ARG_STRLEN). The
 * variables are also stored, and every instance holds them.
 */
export const ENVIRONMENT_BYTES_MAX = 128 * KIB;
