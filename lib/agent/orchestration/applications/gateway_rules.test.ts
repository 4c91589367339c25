import { expect, test } from "bun:test";
import type { SiteStatement } from "../../../fleet/mod.ts";
import { GatewayRules } from "./gateway_rules.ts";

const SITE = { service: "web", isKept: true, hasPassword: false, pageSha256: "", redirectTo: "", redirectFrom: [] };

/** Returns a function from the nodes' settings, the oldest first, to those that a gateway gets. */
function gateway(): (...settings: Required<SiteStatement>["settings"][]) => unknown {
  const rules = new GatewayRules({ fetchPage: () => Promise.reject(), onFetched() {}, log() {} });
  return (...all) => JSON.parse(rules.of(all.map((settings) => ({ ...SITE, settings })))[0]!.settings!);
}

test("the last statement decides, but a guard holds while any node has it", () => {
  const old = { "cell.http.password": "WORD", "cell.http.sticky": true };
  expect(gateway()(old, { "cell.http.spa": true })).toEqual({ "cell.http.password": "WORD", "cell.http.spa": true });
  expect(gateway()(old, { "cell.http.password": "NEW" })).toEqual({ "cell.http.password": "NEW" });
});

test("a site keeps its settings while the pieces of new ones arrive", () => {
  const settingsFrom = gateway();
  settingsFrom({ "cell.http.sticky": true });
  expect(settingsFrom(null)).toEqual({ "cell.http.sticky": true });
  expect(settingsFrom({})).toEqual({});
});

test("a gateway admits the visitors of each release, and nobody for a list that it cannot read", () => {
  const withList = (...list: string[]): Record<string, string[]> => ({ "cell.http.allow_from": list });
  expect(gateway()(withList("::1"), withList("10.0.0.0/8"), {})).toEqual(withList("::1", "10.0.0.0/8"));
  expect(gateway()(withList("10.0.0.0/8", "a later spelling"))).toEqual(withList());
});

test("a private site admits nobody until its list has arrived", () => {
  const rules = new GatewayRules({ fetchPage: () => Promise.reject(), onFetched() {}, log() {} });
  rules.of([{ ...SITE, settings: {} }]);
  expect(rules.of([{ ...SITE, isPrivate: true, settings: null }])[0]!.settings).toBe('{"cell.http.allow_from":[]}');
});
