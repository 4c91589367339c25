import { closeSync } from "node:fs";
import { assert, CellError } from "../../../base/mod.ts";
import { map, type Mapping } from "./mmap.ts";
import { allocateFile } from "./backing_file.ts";

/** How a peer finds memory: the creator's descriptor of it, or its name. */
export type SharedMemoryHandle = { readonly fd: number } | { readonly name: string };

/** Memory that another process can map too. */
export interface SharedMemory {
  /** The whole memory, initially zero. It stays mapped as long as this buffer or a view of it is reachable. */
  readonly buffer: ArrayBuffer;
  /** The handle with which the peer opens the memory. It is not a secret. */
  readonly handle: SharedMemoryHandle;
  /**
   * Reserves physical memory for a range; call it before the first access. Throws RESOURCE_EXHAUSTED if memory is
   * short, and FAILED_PRECONDITION after `release`.
   */
  allocate(offset: number, byteCount: number): void;
  /**
   * Removes the memory's name, if it has one. Either side calls it once the peer has mapped the memory or never will.
   * Idempotent.
   */
  unlink(): void;
  /**
   * Releases this process's mapping. Existing views stay usable, but become private and zero. The peer is unaffected;
   * the kernel frees the memory when the peer has also released it or exited. Idempotent.
   */
  release(): void;
}

/** The parameters of `MappedMemory`, which differ between the kinds of shared memory. */
export interface MappedMemoryOptions {
  readonly handle: SharedMemoryHandle;
  /** The open file of `byteCount` bytes to map. `MappedMemory` takes ownership of it if `keepsFile` is set. */
  readonly fd: number;
  readonly byteCount: number;
  /** Whether the memory is allocated piece by piece, and so keeps the file open until it is released. */
  readonly keepsFile: boolean;
  /** Removes the name; called at most once. */
  readonly unlink?: () => void;
}

/** Shared memory of any kind, mapped. */
export class MappedMemory implements SharedMemory {
  readonly buffer: ArrayBuffer;
  readonly handle: SharedMemoryHandle;
  readonly #byteCount: number;
  readonly #mapping: Mapping;
  #fd: number | undefined;
  #unlink: (() => void) | undefined;
  #isReleased = false;

  constructor({ handle, fd, byteCount, keepsFile, unlink }: MappedMemoryOptions) {
    this.#mapping = map(fd, byteCount);
    this.buffer = this.#mapping.buffer;
    this.handle = handle;
    this.#byteCount = byteCount;
    this.#fd = keepsFile ? fd : undefined;
    this.#unlink = unlink;
  }

  allocate(offset: number, byteCount: number): void {
    assert(offset >= 0 && byteCount > 0 && offset + byteCount <= this.#byteCount, "the range is inside the memory");
    if (this.#isReleased) {
      throw new CellError("FAILED_PRECONDITION", `allocating ${byteCount} bytes of shared memory: it was released`);
    }
    if (this.#fd !== undefined) allocateFile(this.#fd, offset, byteCount);
  }

  unlink(): void {
    this.#unlink?.();
    this.#unlink = undefined;
  }

  release(): void {
    if (this.#isReleased) return;
    this.#isReleased = true;
    this.unlink();
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#mapping.detach();
  }
}
