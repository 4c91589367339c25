import { expect, test } from "bun:test";
import { isServiceName } from "../../host/home/mod.ts";
import type { PackageManifest } from "../../package/mod.ts";
import { lentName, poolOf } from "./lent_name.ts";
import { whyNotLent } from "./why_not_lent.ts";

const PLAIN: PackageManifest = {
  format: 1,
  service: "exchange",
  entry: "index.ts",
  species: "0123456789abcdef",
  defaultClass: false,
  origins: {},
  remoteImports: {},
  imports: {},
  allow: ["*@*"],
  files: {},
};

test("a typed service that anyone may call is lent", () => {
  expect(whyNotLent(PLAIN)).toBeUndefined();
});

test.each<[string, object]>([
  ["state", { settings: { "cell.data": true } }],
  ["state", { isSingle: true }],
  ["image", { image: {} }],
  ["program", { settings: { "cell.command": ["python3"] } }],
  ["secrets", { secrets: ["TOKEN"] }],
  ["calls other services: ledger", { remoteImports: { ledger: ["*"] } }],
  ["HTTP", { format: 3 }],
  ["handles events", { events: { handles: { onOrder: {} }, publishes: {} } }],
  ["publishes events", { events: { handles: {}, publishes: { order: {} } } }],
  ["before_release", { settings: { "cell.before_release": ["./migrate.ts"] } }],
  ["start_timeout", { settings: { "cell.start_timeout": "1h" } }],
  ["*@*", { allow: ["*"] }],
])("a package is refused for: %s", (reason, fields) => {
  expect(whyNotLent({ ...PLAIN, ...fields })).toContain(reason);
});

test("the longest names of services get valid local names that differ", () => {
  const names = ["a", "b"].map((end) => lentName(poolOf(`ed25519:${"7".repeat(64)}`), "x".repeat(62) + end));
  expect(names.filter(isServiceName)).toHaveLength(2);
  expect(names[0]).not.toBe(names[1]!);
});
