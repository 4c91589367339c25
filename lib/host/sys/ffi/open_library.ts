import { CellError } from "../../../base/mod.ts";
import { currentPlatform } from "./platform_table.ts";

/** The signature of each of `Functions`, as bun:ffi describes it. A platform may leave out the functions that it lacks. */
type Signatures<Functions> = {
  readonly [name in Exclude<keyof Functions, keyof Errno>]?: import("bun:ffi").FFIFunction;
};

/** Which every opened library has beside its functions. */
export interface Errno {
  /** Of the call that was made last. Read it at once: the runtime makes system calls of its own. */
  errno(): number;
}

/**
 * Opens C functions in the first of `libraries` that has them all. Ask only for what is going to be called together: one
 * that is missing makes them all fail.
 */
export function openLibrary<Functions>(
  libraries: readonly string[],
  signatures: Signatures<Functions>,
): Functions & Errno {
  // Required here and not imported above, so that nothing is loaded in a process that never asks.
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
