import { readFileSync } from "node:fs";

/** The bytes of Ethernet frames, with all headers. */
export interface InterfaceBytes {
  readonly received: number;
  readonly sent: number;
}

/** Reads the counters of eth0 in the network namespace of a process. */
export function interfaceBytes(pid: number): InterfaceBytes {
  const counters = /eth0: *(.*)/.exec(readFileSync(`/proc/${pid}/net/dev`, "utf8"))![1]!.split(/ +/).map(Number);
  return { received: counters[0]!, sent: counters[8]! };
}
