import { expect, test } from "bun:test";
import type { Fleet } from "../../fleet/mod.ts";
import { ServiceNames, type ServiceNamesOptions } from "./service_names.ts";

/** The application of "billing", which a person of "shop" has reserved in one of two ways. */
function appOf(way: "record" | "claim", options: Partial<ServiceNamesOptions>, ownElsewhere: string[] = []): unknown {
  const view = {
    codeOf: () => undefined,
    plan: () => undefined,
    isHeldAnywhere: () => ownElsewhere.length > 0,
    deployedElsewhere: () => ownElsewhere.map((service) => ({ service })),
    apps: () => ({ latest: () => way === "record" ? { app: "shop", isPending: true, release: 0 } : undefined }),
    extensions: {
      read: () => way === "claim" ? [{ body: { key: "billing", payload: Buffer.from("none shop") } }] : [],
    },
  };
  return new ServiceNames({
    fleet: { view, current: () => undefined } as unknown as Fleet,
    localServices: () => [],
    localPackage: () => undefined,
    waitingApp: () => undefined,
    hasAdminSecrets: () => false,
    hasTraces: () => false,
    ...options,
  }).identityOf("billing")!.app;
}

test.each(["record", "claim"] as const)("an admin's secrets end a reservation by a %s", (way) => {
  expect(appOf(way, {})).toBe("shop");
  expect(appOf(way, { hasAdminSecrets: () => true })).toBeUndefined();
  expect(appOf(way, { hasAdminSecrets: () => true, waitingApp: () => "bank" })).toBe("bank");
});

test.each(["record", "claim"] as const)("another node's own service ends a reservation by a %s", (way) => {
  expect(appOf(way, { waitingApp: () => "shop" }, ["billing"])).toBeUndefined();
});
