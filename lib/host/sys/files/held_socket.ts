import { closeSync, openSync } from "node:fs";

const O_PATH = 0o10000000;

/**
 * On Linux it removes the socket's file at once, so that only this process can connect. Other systems need the file, and have no
 * sandbox that would separate the processes of one user.
 */
export function holdSocket(path: string, remove: () => void): { readonly path: string; release(): void } {
  if (process.platform === "linux") {
    const fd = openSync(path, O_PATH);
    remove();
    return { path: `/proc/self/fd/${fd}`, release: () => closeSync(fd) };
  }
  process.once("exit", remove);
  return {
    path,
    release() {
      process.removeListener("exit", remove);
      remove();
    },
  };
}
