import { expect, test } from "bun:test";
import { type AddressSources, publicAddressesOf } from "./public_addresses.ts";

const [OWN, OTHER, OWN_6] = ["203.0.113.7", "203.0.113.99", "2001:db8::7"];
const VPS: AddressSources = { listenHost: "::", configured: [], ofInterfaces: [OWN_6, "172.17.0.1", OWN, "fd00::1"] };

test.each<[string, Partial<AddressSources>, string[]]>([
  ["a VPS", {}, [OWN, OWN_6]],
  ["a node behind 1:1 NAT", { configured: [OTHER], ofInterfaces: ["10.0.0.7"] }, [OTHER]],
  ["a node behind NAT that does not know its address", { ofInterfaces: ["10.0.0.7"] }, []],
  ["a node that the others reach through a VPN, or by name", { configured: ["10.8.0.1", "vps.example"] }, [OWN, OWN_6]],
  ["a listener without IPv6", { listenHost: "0.0.0.0" }, [OWN]],
  ["a listener at a floating IP", { listenHost: OTHER, configured: [OWN] }, [OTHER]],
  ["a listener at a private address", { listenHost: "172.17.0.1" }, []],
  ["one address in two spellings", { configured: ["2001:DB8:0::7", OWN_6] }, [OWN_6]],
])("the public addresses of %s", (_, sources, expected) => {
  expect(publicAddressesOf({ ...VPS, ...sources })).toEqual(expected);
});
