import { expect, test } from "bun:test";
import type { CopyStatus, Domain } from "../../lib/service/agent_api/mod.ts";
import { certificateObstacle } from "./certificate_condition.ts";
import { copiesObstacle } from "./synced_condition.ts";
import { keptReadiness } from "./up_condition.ts";

test("a host has its certificate once a valid one is loaded, also a wildcard", () => {
  const now = new Date("2027-01-01");
  const valid: Domain = {
    host: "shop.example.com",
    services: ["web"],
    certificate: "acme",
    expiresAt: new Date("2027-02-01"),
    renewsAt: null,
    error: null,
  };
  const obstacle = (changes: Partial<Domain>, isLoaded = true): string | undefined =>
    certificateObstacle("shop.example.com", { node: "vps", domains: [{ ...valid, ...changes }], isLoaded }, now);
  expect(obstacle({})).toBeUndefined();
  expect(obstacle({ host: "*.example.com", certificate: "own" })).toBeUndefined();
  expect(obstacle({}, false)).toContain("has not loaded");
  expect(obstacle({ expiresAt: new Date("2026-12-01") })).toContain("still ordering");
  expect(obstacle({ certificate: "none", expiresAt: null, error: "no DNS record" })).toBe("no DNS record");
  expect(obstacle({ host: "other.example.com" })).toContain("no service publishes it");
  expect(() => obstacle({ certificate: "plain" })).toThrow("plain HTTP");
});

test("a copy counts only if it is in sync and its node answers", () => {
  const copy = (node: string, state: CopyStatus["state"]): CopyStatus => ({ node, state, lagMs: 0, error: null });
  const copies = [copy("ann", "owner"), copy("bob", "in sync"), copy("cid", "catching up")];
  expect(copiesObstacle("db", { copies, wantedCopies: 2, unprotected: [] }, [])).toBeUndefined();
  expect(copiesObstacle("db", { copies, wantedCopies: 3, unprotected: [] }, [])).toStartWith(
    "it has 2 of 3 copies; cid is catching up",
  );
  expect(copiesObstacle("db", { copies, wantedCopies: 2, unprotected: [] }, [{ node: "bob" }])).toContain(
    "bob is unreachable",
  );
  expect(copiesObstacle("db", { copies, wantedCopies: 2, unprotected: [{ path: "map", reason: "" }] }, [])).toContain(
    "lack map",
  );
});

test("a kept service is up when all wanted instances answer and nothing rolls out", () => {
  const kept = { name: "web", isStopped: false, isRollingOut: false, release: 1, wanted: 2, up: 2, problems: [] };
  expect(keptReadiness(kept)).toEqual({ obstacle: undefined, isAsleep: false });
  expect(keptReadiness({ ...kept, wanted: 0, up: 0 })).toEqual({ obstacle: undefined, isAsleep: true });
  expect(keptReadiness({ ...kept, up: 1 }).obstacle).toBe("1 of 2 instances answer");
  expect(keptReadiness({ ...kept, isRollingOut: true }).obstacle).toContain("rolling out");
  expect(keptReadiness({ ...kept, isStopped: true, wanted: 0 }).obstacle).toContain("cell restart web");
});
