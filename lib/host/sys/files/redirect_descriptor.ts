import { lastError } from "../ffi/errno.ts";
import { libc } from "../ffi/libc.ts";

/**
 * Makes `target` a copy of the descriptor `fd` (dup2(2)), closing its previous file. New child processes inherit
 * `target` as before.
 */
export function redirect(fd: number, target: number): void {
  if (libc().dup2(fd, target) === -1) throw lastError(`making file descriptor ${target} a copy of ${fd}`);
}
