import { expect, test } from "bun:test";
import { parseNodeFile } from "../../../host/home/mod.ts";
import { withAddressesOf } from "./node_addresses.ts";

const MACHINE = '[node]\nid = "new"\n[network]\naddresses = ["192.0.2.9"]\n';

test.each([
  '[network]\naddresses = ["192.0.2.1"]\npreset = "wan" # kept\n',
  '[network]\r\naddresses = [\r\n  "192.0.2.1",\r\n]\r\npreset = "wan" # kept\r\n',
  '[network]\npreset = "wan" # kept\n',
])("a restored node gets the new machine's addresses: %j", (network) => {
  const text = withAddressesOf(MACHINE, `[node]\nid = "old"\n${network}`);
  expect(parseNodeFile("node.toml", text)).toMatchObject({ id: "old", network: { addresses: ["192.0.2.9"] } });
  expect(text).toContain('preset = "wan" # kept');
});

test("a machine without addresses changes nothing", () => {
  const restored = '[network]\naddresses = ["vps.example.com"]\n';
  expect(withAddressesOf("", restored)).toBe(restored);
});
