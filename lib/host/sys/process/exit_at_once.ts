import { libc } from "../ffi/libc.ts";

/** Ends the process without any cleanup (_exit(2)). In a thread, `process.exit` would end only that thread. */
export function exitAtOnce(code: number): never {
  return libc()._exit(code);
}
