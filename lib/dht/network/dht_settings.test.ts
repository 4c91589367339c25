import { expect, test } from "bun:test";
import { PUBLIC_ROUTERS, readDhtSettings } from "./dht_settings.ts";

test("without options a node listens in both families and has no bootstrap node", () => {
  expect(readDhtSettings({}, "::")).toEqual({
    hosts: ["0.0.0.0", "::"],
    port: undefined,
    bootstrapNodes: [],
    isPublic: false,
    isReadOnly: false,
    limited: "remote",
  });
});

test("only --public adds the public routers", () => {
  const env = { DHT_BOOTSTRAP: "one.test, [::1]:7 ::1", DHT_PUBLIC: "No" };
  const own = ["one.test:9045", "[::1]:7", "[::1]:9045"];
  expect(readDhtSettings(env, "::").bootstrapNodes).toEqual(own);
  expect(readDhtSettings({ ...env, DHT_PUBLIC: "TRUE" }, "::").bootstrapNodes).toEqual([...own, ...PUBLIC_ROUTERS]);
});

test("a wrong option is named with its variable", () => {
  const wrong = { PORT: "65536", HOST: "example.test", BOOTSTRAP: "a:b", READ_ONLY: "maybe", LIMITS: "some" };
  for (const [name, value] of Object.entries(wrong)) {
    expect(() => readDhtSettings({ [`DHT_${name}`]: value }, "::")).toThrow(`(DHT_${name}): expected`);
  }
});

test("a port without its host is no bootstrap node", () => {
  expect(() => readDhtSettings({ DHT_BOOTSTRAP: "127.0.0.1 9100" }, "::")).toThrow('found "9100"');
});
