import { closeSync } from "node:fs";

/** Takes over an open descriptor, so that `using` closes it. */
export function ownedFile(fd: number): Disposable & { readonly fd: number } {
  return { fd, [Symbol.dispose]: () => closeSync(fd) };
}

/** Returns the result of `use`. If that throws, closes `fd`, which the caller would otherwise have kept or passed on. */
export function closingOnFailure<T>(fd: number, use: () => T): T {
  try {
    return use();
  } catch (error) {
    closeSync(fd);
    throw error;
  }
}
