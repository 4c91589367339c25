import { systemCall } from "../ffi/system_call.ts";

/** Some of capabilities(7), by their numbers. */
export const CAPABILITIES = {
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
const PR_SET_DUMPABLE = 4;
const PR_SET_NO_NEW_PRIVS = 38;

/**
 * Permanently drops all of this thread's capabilities except `kept`. Also sets no_new_privs, which Landlock and seccomp
 * require, so that no executed program gains privileges as root or through a set-user-ID bit.
 */
export function dropPrivileges(kept: readonly Capability[]): void {
  systemCall("giving up new privileges", "prctl", PR_SET_NO_NEW_PRIVS, 1);
  const mask = kept.reduce((bits, name) => bits | 1 << CAPABILITIES[name], 0);
  changeCapabilities((bits, index) => index < 3 ? bits & mask : 0);
}

/** Keeps other processes of this user out of this one's memory and descriptors, until it executes a program. */
export function closeToOtherProcesses(): void {
  systemCall("closing this process to others", "prctl", PR_SET_DUMPABLE, 0);
}

/**
 * Applies `change` to the six words of this thread's capability sets: the low words of effective, permitted and
 * inheritable, then the high words.
 */
export function changeCapabilities(change: (bits: number, index: number) => number): void {
  // struct { u32 version; int pid; }
  const header = Uint32Array.of(LINUX_CAPABILITY_VERSION_3, 0);
  const sets = new Uint32Array(6);
  systemCall("reading capabilities", "capget", header, sets);
  systemCall("changing capabilities", "capset", header, sets.map(change));
}
