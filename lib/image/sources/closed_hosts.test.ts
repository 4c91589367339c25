import { expect, test } from "bun:test";
import { areOnInternet } from "./closed_hosts.ts";

test.each([
  [["203.0.113.1"], true],
  [["203.0.113.1", "2001:db8::1"], true],
  [["203.0.113.7"], false],
  [["203.0.113.1", "10.1.2.3"], false],
  [["127.0.0.2"], false],
  [["0.0.0.0"], false],
  [["2001:db8::1"], false],
  [["203.0.113.1", "fd00::1"], false],
  [["203.0.113.1", "::ffff:7f00:1"], false],
])("a host with the addresses %j is on the internet: %p", (addresses, isOpen) => {
  expect(areOnInternet(addresses, ["10.0.0.0/8", "203.0.113.7/32"])).toBe(isOpen);
});
