import { join } from "node:path";

/** A system with musl and no glibc, which has the C++ library that Alpine has as the package libstdc++. */
export const MUSL_ROOT: string = join(import.meta.dir, "../../../node_modules/.cache/cell-musl");
