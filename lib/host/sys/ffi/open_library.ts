import { CellError } from "../../../base/mod.ts";
import { currentPlatform } from "./platform_table.ts";

/** The signature of each of `Functions`, as bun:ffi describes it. A platform may leave out the functions that it lacks. */
type Signatures<Functions> = {
  readonly [name in Exclude<keyof Functions, keyof Errno>]?: import("bun:ffi").FFIFunction;
};

/** Access to errno, which `openLibrary` adds to every library. */
export interface Errno {
  /** Returns the errno of the last call. Read it immediately, because the runtime makes system calls of its own. */
  errno(): number;
}

/**
 * Loads C functions from the first of `libraries` that has them all. Request only functions that are used together,
 * because one missing function fails the whole load.
 */
export function openLibrary<Functions>(
  libraries: readonly string[],
  signatures: Signatures<Functions>,
): Functions & Errno {
  // Loaded lazily, so that a process without FFI calls does not pay for it.
  const ffi = require("bun:ffi") as typeof import("bun:ffi");
  const { errnoLocation } = currentPlatform();
  const failures: string[] = [];
  for (const library of libraries) {
    try {
      const functions = ffi.dlopen(library, { ...signatures, [errnoLocation]: { args: [], returns: "ptr" } }).symbols;
      const location = functions[errnoLocation] as () => import("bun:ffi").Pointer;
      return { ...functions, errno: () => ffi.read.i32(location(), 0) } as unknown as Functions & Errno;
    } catch (error) {
      failures.push(error instanceof Error ? error.message : String(error));
    }
  }
  const names = Object.keys(signatures).join(", ");
  throw new CellError("UNIMPLEMENTED", `opening ${names} of libc: no library has them: ${failures.join("; ")}`);
}
