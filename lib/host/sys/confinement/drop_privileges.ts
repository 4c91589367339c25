import { systemCall } from "../ffi/system_call.ts";

/** Some of capabilities(7), by their numbers. */
const CAPABILITIES = {
  chown: 0,
  dac_override: 1,
  fowner: 3,
  fsetid: 4,
  kill: 5,
  setgid: 6,
  setuid: 7,
  net_bind_service: 10,
  net_raw: 13,
} as const;

/** A capability that a confined process may keep. */
export type Capability = keyof typeof CAPABILITIES;

const LINUX_CAPABILITY_VERSION_3 = 0x20080522;
const PR_SET_NO_NEW_PRIVS = 38;

/**
 * Takes all capabilities but `kept` from this thread, for good: no program that it executes gains any, neither by running as
 * root nor by a set-user-ID bit. Landlock and seccomp require that second half.
 */
export function dropPrivileges(kept: readonly Capability[]): void {
  systemCall("giving up new privileges", "prctl", PR_SET_NO_NEW_PRIVS, 1);
  // struct { u32 version; int pid; }, and twice struct { u32 effective, permitted, inheritable; }: low bits, then high bits.
  const header = Uint32Array.of(LINUX_CAPABILITY_VERSION_3, 0);
  const sets = new Uint32Array(6);
  systemCall("reading capabilities", "capget", header, sets);
  const mask = kept.reduce((bits, name) => bits | 1 << CAPABILITIES[name], 0);
  systemCall("dropping capabilities", "capset", header, sets.map((bits, index) => index < 3 ? bits & mask : 0));
}
