import { type Errno, openLibrary } from "../ffi/open_library.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

/**
 * The libc functions for memory with a file descriptor. They are loaded separately, because few processes share memory.
 */
export interface MemoryFunctions extends Errno {
  /** Returns the address. A bigint beyond the safe integers is MAP_FAILED. */
  mmap(
    address: number | null,
    byteCount: number,
    protection: number,
    flags: number,
    fd: number,
    offset: number,
  ): number | bigint | null;
  readonly munmap: { readonly ptr: number };
  memfd_create(name: Uint8Array, flags: number): number;
  /** Returns the error's number and does not set errno. */
  posix_fallocate(fd: number, offset: number, byteCount: number): number;
  /** This function is variadic, but Linux passes variadic arguments like fixed ones. */
  fcntl(fd: number, command: number, argument: number): number;
}

/** The libc functions for named shared memory. */
export interface NamedMemoryFunctions extends Errno {
  shm_open(name: Uint8Array, flags: number, ...mode: readonly number[]): number;
  shm_unlink(name: Uint8Array): number;
}

let memory: MemoryFunctions | undefined;
let named: NamedMemoryFunctions | undefined;

/** Returns the memory functions, loading them on first use. Functions that the platform lacks are undefined. */
export function memoryFunctions(): MemoryFunctions {
  const { libraries, memory: { kinds, canAllocate } } = currentPlatform();
  return memory ??= openLibrary<MemoryFunctions>(libraries, {
    mmap: { args: ["ptr", "u64", "int", "int", "int", "i64"], returns: "ptr" },
    munmap: { args: ["ptr", "u64"], returns: "int" },
    ...(canAllocate && { posix_fallocate: { args: ["int", "i64", "i64"], returns: "int" } }),
    ...(kinds.includes("memfd") && {
      memfd_create: { args: ["ptr", "u32"], returns: "int" },
      fcntl: { args: ["int", "int", "int"], returns: "int" },
    }),
  });
}

/**
 * How many times the mode is passed to shm_open(3). On macOS the function is variadic, and on ARM it reads the mode
 * from the stack, after eight register arguments. Other platforms read the third argument and ignore the rest.
 */
const MODE_COPIES = 7;

/** Returns the functions for named shared memory, loading them on first use. */
export function namedMemoryFunctions(): NamedMemoryFunctions {
  if (named !== undefined) return named;
  const functions = openLibrary<NamedMemoryFunctions>(currentPlatform().memory.namedLibraries, {
    shm_open: { args: ["ptr", "int", ...new Array<"u64">(MODE_COPIES).fill("u64")], returns: "int" },
    shm_unlink: { args: ["ptr"], returns: "int" },
  });
  return named = {
    ...functions,
    shm_open: (name, flags, mode = 0) => functions.shm_open(name, flags, ...new Array(MODE_COPIES).fill(mode)),
  };
}
