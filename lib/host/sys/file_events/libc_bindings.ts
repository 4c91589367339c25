import { type Errno, openLibrary } from "../ffi/open_library.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

interface Functions extends Errno {
  inotify_init1(flags: number): number;
  inotify_add_watch(fd: number, path: Uint8Array, mask: number): number;
  inotify_rm_watch(fd: number, watch: number): number;
  read(fd: number, bytes: Uint8Array, count: number): number;
  pread(fd: number, bytes: Uint8Array, count: number, offset: number): number;
  lseek(fd: number, offset: number, whence: number): bigint;
  fallocate(fd: number, mode: number, offset: number, length: number): number;
  fcntl(fd: number, command: number, argument: Uint8Array | number): number;
  futimens(fd: number, times: BigInt64Array): number;
  utimensat(folder: number, path: Uint8Array, times: BigInt64Array, flags: number): number;
  syscall(number: number, fd: number, bytes: Uint8Array, count: number): number;
}

let opened: Functions | undefined;

/**
 * Returns the libc bindings of this module. They do not throw, because failure is their usual result and an exception
 * would cost ten times the call.
 */
export function fileFunctions(): Functions {
  return opened ??= openLibrary<Functions>(currentPlatform().libraries, {
    inotify_init1: { args: ["int"], returns: "int" },
    inotify_add_watch: { args: ["int", "ptr", "u32"], returns: "int" },
    inotify_rm_watch: { args: ["int", "int"], returns: "int" },
    read: { args: ["int", "ptr", "u64"], returns: "int" },
    pread: { args: ["int", "ptr", "u64", "i64"], returns: "int" },
    lseek: { args: ["int", "i64", "int"], returns: "i64" },
    fallocate: { args: ["int", "int", "i64", "i64"], returns: "int" },
    fcntl: { args: ["int", "int", "ptr"], returns: "int" },
    futimens: { args: ["int", "ptr"], returns: "int" },
    utimensat: { args: ["int", "ptr", "ptr", "int"], returns: "int" },
    syscall: { args: ["i64", "i64", "ptr", "u64"], returns: "int" },
  });
}
