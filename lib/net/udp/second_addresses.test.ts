import { expect, test } from "bun:test";
import { type MachineAddress, secondAddresses } from "./second_addresses.ts";

/** Each is written as "DEVICE ADDRESS". */
function machine(...lines: string[]): MachineAddress[] {
  return lines.map((line) => {
    const [device, address] = line.split(" ") as [string, string];
    return { device, address, family: address.includes(":") ? "IPv6" : "IPv4" };
  });
}

test.each([
  ["a floating IP", ["eth0 203.0.113.7", "eth0 203.0.113.8"], "203.0.113.7", ["203.0.113.8"]],
  ["a floating IP on a device of its own", ["eth0 203.0.113.7", "dummy0 203.0.113.8"], "203.0.113.7", ["203.0.113.8"]],
  ["the private anchor of a floating IP", ["eth0 10.19.0.5", "eth0 203.0.113.7"], "203.0.113.7", ["10.19.0.5"]],
  ["Docker and a VPN", ["eth0 203.0.113.7", "docker0 172.17.0.1", "wg0 100.64.0.3"], "203.0.113.7", []],
  ["no default route", ["eth0 203.0.113.7", "eth0 203.0.113.8"], undefined, ["203.0.113.7", "203.0.113.8"]],
  ["a home with IPv6", ["eth0 2001:db8::5", "eth0 fd00::5"], "2001:db8::5", []],
  ["a temporary address of IPv6", ["eth0 2001:db8::5", "eth0 2001:db8::9"], "2001:db8::9", ["2001:db8::5"]],
])("the addresses that need a socket of their own, with %s", (_, lines, defaultSource, expected) => {
  expect(secondAddresses(machine(...lines), defaultSource)).toEqual(expected);
});
