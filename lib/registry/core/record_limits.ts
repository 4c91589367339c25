import { KIB, MIB } from "../../base/mod.ts";

/** The longest line of a history, without its line feed. */
export const LINE_BYTES_MAX = 64 * KIB;
/** The largest file of an author: some 30,000 releases. A source need not read more than one byte beyond it. */
export const HISTORY_BYTES_MAX = 16 * MIB;
/** The most dependencies of one release. */
export const DEPENDENCIES_MAX = 256;
/** The most release keys of an author. A verifier may have to try each on every line. */
export const KEYS_MAX = 16;
/** The most mirrors that a release names for one dependency, and that are noted for one author. */
export const MIRRORS_MAX = 16;
