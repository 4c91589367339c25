import { KIB, MIB } from "../../base/mod.ts";

/** The maximum size of a line of a history, without its line feed. */
export const LINE_BYTES_MAX = 64 * KIB;
/** The maximum size of an author's history file, about 30,000 releases. A download may stop one byte beyond it. */
export const HISTORY_BYTES_MAX = 16 * MIB;
/** The maximum number of dependencies of one release. */
export const DEPENDENCIES_MAX = 256;
/** The maximum number of an author's release keys. A verifier may have to try each key on every line. */
export const KEYS_MAX = 16;
/** The maximum number of mirrors for one dependency of a release, or for one author. */
export const MIRRORS_MAX = 16;
