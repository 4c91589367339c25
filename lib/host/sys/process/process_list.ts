import { namesIfReadable, textIfReadable } from "../files/read_if_readable.ts";

/** The pids of all processes of this machine; none where the kernel does not list them (outside of Linux). */
export function allPids(): number[] {
  return namesIfReadable("/proc").filter((name) => /^\d+$/.test(name)).map(Number);
}

/** Returns a process's argv, including the program name; empty if the process has ended. */
export function commandOf(pid: number): string[] {
  return strings(`/proc/${pid}/cmdline`);
}

/** Returns this process's argv as raw bytes, including the program name; empty outside Linux. */
export function ownArgumentBytes(): Uint8Array[] {
  return strings("/proc/self/cmdline", "latin1").map((text) => Buffer.from(text, "latin1"));
}

/** Returns a process's initial environment as NAME=VALUE strings; empty if it belongs to another user or has ended. */
export function environmentOf(pid: number): string[] {
  return strings(`/proc/${pid}/environ`);
}

/** Reads a /proc file of NUL-terminated strings; empty if it cannot be read. */
function strings(path: string, encoding?: BufferEncoding): string[] {
  return textIfReadable(path, encoding)?.split("\0").slice(0, -1) ?? [];
}
