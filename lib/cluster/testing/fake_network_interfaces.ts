import { afterEach, beforeEach, spyOn } from "bun:test";
import * as os from "node:os";

/** An address of an interface. */
export interface InterfaceAddress {
  readonly address: string;
  readonly family: string;
  readonly internal: boolean;
}

/** Gives this machine other interfaces in each test of a file: those that the test puts into `addresses`, at first none. */
export function eachWithInterfaces(): { addresses: readonly InterfaceAddress[] } {
  const machine: { addresses: readonly InterfaceAddress[] } = { addresses: [] };
  let restore: () => void;
  beforeEach(() => {
    machine.addresses = [];
    const found = () => ({ eth0: machine.addresses as os.NetworkInterfaceInfo[] });
    const spy = spyOn(os, "networkInterfaces").mockImplementation(found);
    restore = () => spy.mockRestore();
  });
  afterEach(() => restore());
  return machine;
}

/** An IPv4 address of an interface. */
export function four(address: string, internal = false): InterfaceAddress {
  return { address, family: "IPv4", internal };
}
