import { expect, test } from "bun:test";
import { defaultDataSettings } from "../../package/mod.ts";
import { overridingNotes, ownerWarning } from "./stay_up_notes.ts";

test("a deploy names the keys that win over stay_up", () => {
  const settings = { ...defaultDataSettings(), stayUp: true };
  expect(overridingNotes("orders", settings)).toEqual([]);
  expect(overridingNotes("orders", { ...settings, failover: "automatic", minCopies: 2 }))
    .toEqual(['orders: failover = "automatic" and min_copies = 2 win over stay_up']);
});

test("a deploy names the move that brings the data to the only public node", () => {
  const warningFor = (...names: string[]): string | undefined =>
    ownerWarning("orders", names[0]!, names.map((node) => ({ node, router: null, isPublic: node.startsWith("web") })));
  expect(warningFor("ann", "web")).toEndWith("cell move orders ann web");
  expect([warningFor("web", "ann"), warningFor("ann", "bob"), warningFor("ann", "web1", "web2")])
    .toEqual([undefined, undefined, undefined]);
});
