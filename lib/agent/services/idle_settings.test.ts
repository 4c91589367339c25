import { expect, test } from "bun:test";
import type { Origin } from "../../service/agent_api/mod.ts";
import { idleSettingWarnings, type OpeningFacts } from "./idle_settings.ts";

const ORIGIN = { authority: "ed25519:00", service: "shop", release: 1 } as Origin;

function warningOf(facts: Partial<OpeningFacts>): string {
  return idleSettingWarnings({ service: "shop", manifest: {}, keptOrigin: undefined, isNetworkOff: false, ...facts })
    .join();
}

test("a public service on a node without a network is warned of", () => {
  expect(warningOf({ manifest: { isPublic: true }, isNetworkOff: true })).toContain("network is off");
  expect([warningOf({ manifest: { isPublic: true } }), warningOf({ isNetworkOff: true })]).toEqual(["", ""]);
});

test("a deploy of an installed package names the settings that stay without effect", () => {
  const manifest = {
    isPublic: true,
    allow: ["*@*"],
    settings: { "cell.http": {}, "cell.http.hosts": ["a.test", "b.test"] },
  } as OpeningFacts["manifest"];
  const warning = warningOf({ manifest, keptOrigin: { ...ORIGIN, hosts: ["a.test"] } });
  for (const part of ["public = true", "*@*", "b.test", "cell rm shop"]) expect(warning).toContain(part);
  expect(warning).not.toContain("a.test");
  expect(warningOf({ keptOrigin: ORIGIN })).toBe("");
});
