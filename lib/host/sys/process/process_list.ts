import { namesIfReadable, textIfReadable } from "../files/read_if_readable.ts";

/** The pids of all processes of this machine; none where the kernel does not list them (outside of Linux). */
export function allPids(): number[] {
  return namesIfReadable("/proc").filter((name) => /^\d+$/.test(name)).map(Number);
}

/** The arguments of a process, its own name first; none of one that has ended. */
export function commandOf(pid: number): string[] {
  return strings(`/proc/${pid}/cmdline`);
}

/** The arguments of this process as the bytes that it was given, its own name first; none outside of Linux. */
export function ownArgumentBytes(): Uint8Array[] {
  return strings("/proc/self/cmdline", "latin1").map((text) => Buffer.from(text, "latin1"));
}

/** The variables that a process was started with, as NAME=VALUE; none of another user's, and of one that has ended. */
export function environmentOf(pid: number): string[] {
  return strings(`/proc/${pid}/environ`);
}

/** What the kernel shows as strings that end in a zero; none for a file that cannot be read. */
function strings(path: string, encoding?: BufferEncoding): string[] {
  return textIfReadable(path, encoding)?.split("\0").slice(0, -1) ?? [];
}
