import { lastError } from "../ffi/errno.ts";
import { type MemoryFunctions, memoryFunctions } from "./libc_bindings.ts";
import { currentPlatform, MAP_SHARED, PROTECTION_READ_WRITE } from "../ffi/platform_table.ts";

/** A memory-mapped file. */
export interface Mapping {
  /**
   * The mapped bytes. They are unmapped only when this buffer and all its views are garbage-collected, since a later
   * access would crash.
   */
  readonly buffer: ArrayBuffer;
  /** Replaces the mapping with private zero pages, so that this process no longer keeps the file in memory. */
  detach(): void;
}

/** The type of `toArrayBuffer` with the two arguments that its declaration omits: a deallocator and its context. */
type ToArrayBuffer = (
  address: number,
  offset: number,
  byteCount: number,
  context: number,
  deallocator: number,
) => ArrayBuffer;

/** Maps bytes of an open file, which may be closed afterwards. Throws what mmap(2) reports. */
export function map(fd: number, byteCount: number, offset = 0, flags: number = MAP_SHARED): Mapping {
  const functions = memoryFunctions();
  const address = functions.mmap(null, byteCount, PROTECTION_READ_WRITE, flags, fd, offset);
  if (typeof address !== "number") throw lastError(`mapping ${byteCount} bytes of shared memory`, functions.errno());
  const ffi = require("bun:ffi") as typeof import("bun:ffi");
  const toArrayBuffer = ffi.toArrayBuffer as unknown as ToArrayBuffer;
  return {
    // The deallocator is called as munmap(address, context), so pass `byteCount` as the context.
    buffer: toArrayBuffer(address, 0, byteCount, byteCount, functions.munmap.ptr),
    detach: () => replace(functions, address, byteCount),
  };
}

/** Maps zero pages over a range. If that fails, the old mapping stays until its buffer is garbage-collected. */
function replace(functions: MemoryFunctions, address: number, byteCount: number): void {
  functions.mmap(address, byteCount, PROTECTION_READ_WRITE, currentPlatform().memory.replaceFlags, -1, 0);
}
