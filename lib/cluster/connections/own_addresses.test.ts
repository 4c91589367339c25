import { expect, test } from "bun:test";
import { formatAddress } from "../../base/mod.ts";
import { NETWORK_DEFAULTS } from "../../host/home/mod.ts";
import { ADDRESSES_MAX, ownAddresses } from "./own_addresses.ts";
import { eachWithInterfaces, four, type InterfaceAddress } from "../testing/fake_network_interfaces.ts";

const machine = eachWithInterfaces();
const six = (address: string): InterfaceAddress => ({ address, family: "IPv6", internal: false });

test("what the settings say counts, whatever the machine has", () => {
  machine.addresses = [four("192.0.2.1")];
  expect(ownAddresses({ host: "0.0.0.0", addresses: ["board.example"] })).toEqual(["board.example"]);
});

test("a node that listens at one address is reached there", () => {
  machine.addresses = [four("192.0.2.1")];
  expect(ownAddresses({ host: "127.0.0.1", addresses: undefined })).toEqual(["127.0.0.1"]);
});

test("else the interfaces' addresses are told, without loopback and what only means something on one link", () => {
  machine.addresses = [four("127.0.0.1", true), six("2001:db8::1"), six("fe80::1"), four("192.0.2.1")];
  expect(ownAddresses({ host: "0.0.0.0", addresses: undefined })).toEqual(["192.0.2.1"]);
  expect(ownAddresses({ host: "::", addresses: undefined })).toEqual(["192.0.2.1", "2001:db8::1"]);
});

test("a machine that has IPv6 only is reached there", () => {
  machine.addresses = [four("127.0.0.1", true), six("2001:db8::1")];
  expect(ownAddresses(NETWORK_DEFAULTS)).toEqual(["2001:db8::1"]);
});

test("a machine without a network has loopback", () => {
  machine.addresses = [four("127.0.0.1", true)];
  expect(ownAddresses({ host: "0.0.0.0", addresses: undefined })).toEqual(["127.0.0.1"]);
});

test("no more addresses are told than a record holds", () => {
  machine.addresses = Array.from({ length: 20 }, (_, index) => four(`192.0.2.${index}`));
  expect(ownAddresses({ host: "0.0.0.0", addresses: undefined })).toHaveLength(ADDRESSES_MAX);
});

test("an IPv6 address has brackets before a port", () => {
  expect(formatAddress("2001:db8::1", 1)).toBe("[2001:db8::1]:1");
  expect(formatAddress("192.0.2.1", 1)).toBe("192.0.2.1:1");
});

test("a machine with many long addresses says those that fit into its record", () => {
  const long = (index: number) => `2001:db8:1111:2222:3333:4444:5555:${(0x1000 + index).toString(16)}`;
  const many = Array.from({ length: 8 }, (_, index) => ({ address: long(index), family: "IPv6", internal: false }));
  machine.addresses = many;
  const found = ownAddresses({ host: "::", addresses: undefined });
  expect(found).toEqual(many.slice(0, 6).map(({ address }) => address));
});
