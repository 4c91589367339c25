import { expect, test } from "bun:test";
import { planDeploy, type ServiceLinks } from "./plan.ts";

function plan(links: Record<string, Partial<ServiceLinks>>, changed = Object.keys(links), deployed: string[] = []) {
  const services = Object.entries(links).map(([name, own]) => ({
    name,
    calls: [],
    publishes: [],
    handles: [],
    ...own,
  }));
  return planDeploy(services, new Set(changed), deployed);
}

test("callees and handlers come first, and independent services share a step", () => {
  const { steps } = plan({
    web: { calls: ["orders", "elsewhere", "web"] },
    orders: { calls: ["pg"], publishes: ["sold"] },
    mailer: { handles: ["sold"] },
    pg: {},
  });
  expect(steps).toEqual([["mailer", "pg"], ["orders"], ["web"]]);
});

test("a cycle is one step, after all that any of its services needs", () => {
  const { steps } = plan({
    a: { calls: ["b"] },
    b: { calls: ["c"] },
    c: { calls: ["a", "db"] },
    db: {},
    web: { calls: ["b"] },
  });
  expect(steps).toEqual([["db"], ["a", "b", "c"], ["web"]]);
});

test("an unchanged service takes no step, and still orders those around it", () => {
  expect(plan({ web: { calls: ["api"] }, api: { calls: ["db"] }, db: {} }, ["web", "db"], ["api", "old"]))
    .toEqual({ steps: [["db"], ["web"]], unchanged: ["api"], left: ["old"] });
});
