import { type Errno, openLibrary } from "./open_library.ts";
import { currentPlatform, type Platform } from "./platform_table.ts";

/** The libc functions that Cell uses, including platform-specific ones. */
export interface Libc extends Errno {
  flock(fd: number, operation: number): number;
  getsockopt(fd: number, level: number, option: number, value: Uint8Array, length: Uint8Array): number;
  setsockopt(fd: number, level: number, option: number, value: Uint8Array, byteCount: number): number;
  getsockname(fd: number, address: Uint8Array, length: Uint8Array): number;
  socket(family: number, type: number, protocol: number): number;
  bind(fd: number, address: Uint8Array, length: number): number;
  listen(fd: number, backlog: number): number;
  connect(fd: number, address: Uint8Array, length: number): number;
  sendto(fd: number, bytes: Uint8Array, count: number, flags: number, address: Uint8Array, length: number): number;
  shutdown(fd: number, how: number): number;
  dup(fd: number): number;
  pipe(ends: Int32Array): number;
  lseek(fd: number, offset: number, whence: number): number;
  dup2(fd: number, target: number): number;
  execve(path: Uint8Array, argv: BigUint64Array, envp: BigUint64Array): number;
  poll(descriptors: Uint8Array, count: number, timeoutMs: number): number;
  sched_yield(): number;
  setsid(): number;
  _exit(code: number): never;
  setrlimit(resource: number, limits: Uint8Array): number;
  waitpid(pid: number, status: Uint8Array, options: number): number;
  sigaction(signal: number, action: Uint8Array | null, old: Uint8Array | null): number;
  pthread_sigmask(how: number, set: Uint8Array, old: null): number;
  signal(signal: number, handler: number): number | bigint;
  /** Returns the address of an array, for tables of pointers. It is valid only while the array is referenced. */
  addressOf(bytes: Uint8Array): bigint;
  /** Available only on platforms whose `peerQuery` uses it. */
  getpeereid?(fd: number, uid: Uint8Array, gid: Uint8Array): number;
  /**
   * Loaded only if the platform has `fullSyncCommand`. The FFI cannot pass a third argument, because the function is
   * variadic.
   */
  fcntl?(fd: number, command: number): number;
}

let opened: Libc | undefined;

/** Returns the libc bindings, which are loaded on first use. */
export function libc(): Libc {
  return opened ??= open(currentPlatform());
}

function open(platform: Platform): Libc {
  const functions = openLibrary<Omit<Libc, "addressOf">>(platform.libraries, {
    flock: { args: ["int", "int"], returns: "int" },
    getsockopt: { args: ["int", "int", "int", "ptr", "ptr"], returns: "int" },
    setsockopt: { args: ["int", "int", "int", "ptr", "u32"], returns: "int" },
    socket: { args: ["int", "int", "int"], returns: "int" },
    bind: { args: ["int", "ptr", "u32"], returns: "int" },
    listen: { args: ["int", "int"], returns: "int" },
    connect: { args: ["int", "ptr", "u32"], returns: "int" },
    getsockname: { args: ["int", "ptr", "ptr"], returns: "int" },
    // `sendto` returns an `ssize_t`, but all lengths that Cell sends fit into an int.
    sendto: { args: ["int", "ptr", "u64", "int", "ptr", "u32"], returns: "int" },
    shutdown: { args: ["int", "int"], returns: "int" },
    // `lseek` returns an `off_t`, but all offsets that Cell reads from it fit into an int.
    lseek: { args: ["int", "i64", "int"], returns: "int" },
    pipe: { args: ["ptr"], returns: "int" },
    dup: { args: ["int"], returns: "int" },
    dup2: { args: ["int", "int"], returns: "int" },
    execve: { args: ["ptr", "ptr", "ptr"], returns: "int" },
    poll: { args: ["ptr", "u64", "int"], returns: "int" },
    sched_yield: { args: [], returns: "int" },
    _exit: { args: ["int"], returns: "void" },
    setsid: { args: [], returns: "int" },
    setrlimit: { args: ["int", "ptr"], returns: "int" },
    waitpid: { args: ["int", "ptr", "int"], returns: "int" },
    sigaction: { args: ["int", "ptr", "ptr"], returns: "int" },
    pthread_sigmask: { args: ["int", "ptr", "ptr"], returns: "int" },
    signal: { args: ["int", "ptr"], returns: "ptr" },
    ...(platform.peerQuery.kind === "peereid" && { getpeereid: { args: ["int", "ptr", "ptr"], returns: "int" } }),
    ...(platform.fullSyncCommand !== undefined && { fcntl: { args: ["int", "int"], returns: "int" } }),
  });
  const ffi = require("bun:ffi") as typeof import("bun:ffi");
  return { ...functions, addressOf: (bytes: Uint8Array) => BigInt(ffi.ptr(bytes)) };
}
