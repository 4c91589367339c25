import { systemCall } from "../ffi/system_call.ts";

const RLIMIT_NOFILE = 7;

/** Returns this process's limit of open files. It needs no free descriptor. Linux only. */
export function descriptorLimit(): number {
  const limits = new BigUint64Array(2);
  systemCall("reading the limit of open files", "prlimit64", 0, RLIMIT_NOFILE, 0, limits);
  return Number(limits[0]);
}
