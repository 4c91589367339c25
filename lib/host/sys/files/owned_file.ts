import { closeSync } from "node:fs";

/** Takes over an open descriptor, so that `using` closes it. */
export function ownedFile(fd: number): Disposable & { readonly fd: number } {
  return { fd, [Symbol.dispose]: () => closeSync(fd) };
}
