import { expect, test } from "bun:test";
import { defaultDataSettings, parseServiceConfig } from "../../package/mod.ts";
import type { NodeDataStatus } from "../../service/agent_api/mod.ts";
import { overridingNotes, ownerWarning, reportOnSiteOfStayUp } from "./stay_up_notes.ts";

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

/** Returns the warnings about the site `shop`, which uses the data of `db` on the only public node. */
async function siteWarnings(holders: string[], hasStayUp: boolean, where: string[] = []): Promise<string[]> {
  const warnings: string[] = [];
  const owned = hasStayUp ? { failover: { isAutomatic: false, reason: "" } } : {};
  const agent = {
    nodeExposures: async () => ["vps", "ann"].map((node) => ({ node, router: null, isPublic: node === "vps" })),
    dataStatus: async () => ({ node: "vps", owned } as NodeDataStatus),
  };
  const config = parseServiceConfig("cell.toml", '[cell]\nuses = ["db"]\n[cell.http]\nhosts = ["shop.example.com"]');
  await reportOnSiteOfStayUp(
    { agent, emit: (event) => void (event.kind === "finding" && warnings.push(event.text)) },
    config,
    { name: "shop", where, unfit: [] },
    holders,
  );
  return warnings;
}

test("a deploy names the move that brings a site to its data with stay_up", async () => {
  expect(await siteWarnings(["ann"], true)).toEqual([expect.stringMatching(/cell move shop ann vps$/)]);
  expect(await siteWarnings(["ann", "vps"], true)).toEqual([]);
  expect(await siteWarnings(["ann"], false)).toEqual([]);
  expect(await siteWarnings(["ann"], true, ["node=ann"])).toEqual([]);
});
