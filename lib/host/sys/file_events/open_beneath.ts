import { constants } from "node:fs";
import { openLibrary } from "../ffi/open_library.ts";
import { currentPlatform } from "../ffi/platform_table.ts";
import { nameBytes } from "./file_names.ts";

const OPENAT2 = 437;
const O_CLOEXEC = 0o2000000;
const RESOLVE_NO_SYMLINKS = 0x04;
const RESOLVE_BENEATH = 0x08;
/** A `struct open_how`: the flags, the mode, and the rules for the path. */
const HOW = BigUint64Array.from(
  [constants.O_RDONLY | constants.O_DIRECTORY | O_CLOEXEC, 0, RESOLVE_NO_SYMLINKS | RESOLVE_BENEATH],
  BigInt,
);

interface Functions {
  syscall(number: number, folder: number, path: Uint8Array, how: BigUint64Array, howBytes: number): number;
}

let opened: Functions | undefined;

/**
 * Opens a folder below the open folder `root` in one system call, which follows no link. Returns undefined on any failure,
 * which includes a kernel before Linux 5.6.
 */
export function openFolderBeneath(root: number, path: string): number | undefined {
  opened ??= openLibrary<Functions>(currentPlatform().libraries, {
    syscall: { args: ["i64", "i64", "ptr", "ptr", "u64"], returns: "int" },
  });
  const fd = opened.syscall(OPENAT2, root, nameBytes(`${path}\0`), HOW, HOW.byteLength);
  return fd < 0 ? undefined : fd;
}
