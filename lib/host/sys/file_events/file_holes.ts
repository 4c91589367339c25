import { fileFunctions } from "./libc_bindings.ts";

const SEEK_DATA = 3;
const ENXIO = 6;
const FALLOC_FL_KEEP_SIZE = 1;
const FALLOC_FL_PUNCH_HOLE = 2;

/**
 * Whether a range of a file is a hole, or is reserved and unwritten. False if the system cannot tell. It moves the
 * descriptor's position.
 */
export function isHole(fd: number, offset: number, length: number): boolean {
  if (process.platform !== "linux") return false;
  const functions = fileFunctions();
  const dataOffset = Number(functions.lseek(fd, offset, SEEK_DATA));
  return dataOffset < 0 ? functions.errno() === ENXIO : dataOffset >= offset + length;
}

/** Makes a range of a file read as zeros, and frees its disk space. Returns false if the system cannot. */
export function punchHole(fd: number, offset: number, length: number): boolean {
  if (process.platform !== "linux") return false;
  return fileFunctions().fallocate(fd, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE, offset, length) === 0;
}
