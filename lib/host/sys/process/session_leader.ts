import { libc } from "../ffi/libc.ts";

/** Makes this process the leader of a session and of a process group. setsid(2) fails only for one that leads a group already. */
export function leadSession(): void {
  libc().setsid();
}
