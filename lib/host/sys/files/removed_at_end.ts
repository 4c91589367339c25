import { rmSync } from "node:fs";

/** Takes over a temporary file or folder, so that `using` removes it. It need not exist, as after a rename. */
export function removedAtEnd(path: string): Disposable {
  return { [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }) };
}
