import { expect, test } from "bun:test";
import { formatAddress, ipText, isPrivateAddress, packIp, plainHost } from "./ip_text.ts";

test("an address comes back in its usual spelling", () => {
  for (const host of ["0.0.0.0", "255.1.128.7", "::", "::1", "1::", "2001:db8::7", "1:0:2:3:4:5:6:7", "10:0:0:1::10"]) {
    expect(ipText(packIp(host))).toBe(host);
  }
  expect(ipText(packIp("2001:0DB8:0:0:0:0:0:1"))).toBe("2001:db8::1");
  expect(ipText(packIp("fe80::1%eth0"))).toBe("fe80::1");
  expect(packIp("::ffff:192.0.2.7").slice(10)).toBe("\xff\xff\xc0\x00\x02\x07");
});

test("an IPv4 peer of a socket for both families has its IPv4 address", () => {
  for (const address of ["::ffff:192.0.2.7", "::FFFF:192.0.2.7"]) expect(plainHost(address)).toBe("192.0.2.7");
  for (const address of ["192.0.2.7", "2001:db8::7", "::1", "::ffff:0:1"]) expect(plainHost(address)).toBe(address);
});

test("private addresses are those that the internet does not route to", () => {
  const hidden = ["10.1.2.3", "172.31.0.1", "192.168.1.1", "100.64.0.1", "127.0.0.1", "::1", "FD00::1", "fe80::1"];
  const routed = ["172.32.0.1", "100.128.0.1", "203.0.113.7", "2001:db8::1", "fd0::1"];
  expect([...hidden, ...routed].filter(isPrivateAddress)).toEqual(hidden);
});

test("an address of IPv6 stands in brackets before its port", () => {
  expect(formatAddress("192.0.2.7", 9043)).toBe("192.0.2.7:9043");
  expect(formatAddress("2001:db8::7", 9043)).toBe("[2001:db8::7]:9043");
  expect(formatAddress("example.org", 9043)).toBe("example.org:9043");
});
