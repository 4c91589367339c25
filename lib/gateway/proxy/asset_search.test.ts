import { expect, spyOn, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import type { RunningRelease } from "../../rpc/routing/mod.ts";
import { findAsset, REQUESTS_MAX, type SearchedSite } from "./asset_search.ts";
import { visitOf } from "./visit.ts";
import { SEARCHED_NODES_MAX } from "./visitor_router.ts";

const PATH = "/assets/index-Bx3dEf9h.js";
const VISIT = visitOf("web", "/", new Request(`http://shop.test${PATH}`), PATH)!;
const HERE: RunningRelease = { key: "1", site: { tag: "old", hasStaticFiles: true }, state: "settled" };
const CANARY: RunningRelease = { key: "bob/2", site: { tag: "new", hasStaticFiles: true }, state: "on trial" };
const SUCCESSOR: RunningRelease = { key: "bob/3", site: undefined, state: "unknown" };

test("a canary that ends during the search gives its asset through the release that follows it on its node", async () => {
  let other = CANARY;
  const site: SearchedSite = {
    releases: async () => [HERE, other],
    async request(affinity) {
      other = SUCCESSOR;
      affinity.picked = affinity.keys!.includes(other.key) ? other : HERE;
      return new Response(affinity.picked.key, { status: affinity.picked === HERE ? 404 : 200 });
    },
  };
  expect(await (await findAsset(site, VISIT, HERE))?.text()).toBe(SUCCESSOR.key);
});

test("a release whose connection breaks is asked again", async () => {
  const answers = [undefined, new Response("chunk")];
  const site: SearchedSite = {
    releases: async () => [HERE, CANARY],
    async request(affinity) {
      affinity.picked = CANARY;
      return answers.shift();
    },
  };
  expect(await (await findAsset(site, VISIT, HERE))?.text()).toBe("chunk");
});

test("a release that lacks the asset is asked once", async () => {
  let count = 0;
  const site: SearchedSite = {
    releases: async () => [HERE, CANARY],
    async request(affinity) {
      count++;
      affinity.picked = CANARY;
      return new Response(null, { status: 404 });
    },
  };
  expect([await findAsset(site, VISIT, HERE), count]).toEqual([undefined, 1]);
});

/** A site with these releases, of which only `keyWithAsset` has the asset. `asked` lists the requests. */
function siteOf(keys: string[], keyWithAsset?: string): SearchedSite & { asked: string[] } {
  const asked: string[] = [];
  return {
    asked,
    releases: async () => keys.map((key) => ({ ...HERE, key })),
    async request(affinity) {
      const key = affinity.keys![0]!;
      asked.push(key);
      affinity.picked = { ...HERE, key };
      return new Response(key, { status: key === keyWithAsset ? 200 : 404 });
    },
  };
}

test("the search reaches a canary's node while a rollback replaces the release on all nodes", async () => {
  const site = siteOf(["1", "3", "ann/1", "ann/3", "cyd/1", "cyd/3", "bob/3"], "bob/3");
  expect(await (await findAsset(site, VISIT, HERE))?.text()).toBe("bob/3");
});

/** The keys of one release on each of `count` other nodes. */
function keysOnNodes(count: number): string[] {
  return Array.from({ length: count }, (_, node) => `${node}/1`);
}

test.each([5, 6, 10])("the search reaches the former canary's node if it is the last of %d", async (nodeCount) => {
  const site = siteOf(["1", "3", ...keysOnNodes(nodeCount - 2), "bob/3"], "bob/3");
  expect(await (await findAsset(site, VISIT, HERE))?.text()).toBe("bob/3");
});

test("a missing asset is searched on a limited number of nodes", async () => {
  const site = siteOf(keysOnNodes(2 * SEARCHED_NODES_MAX));
  expect(await findAsset(site, VISIT, HERE)).toBeUndefined();
  expect(site.asked).toHaveLength(SEARCHED_NODES_MAX);
});

test("a search among slow releases ends before it has asked them all", async () => {
  const site = siteOf([...keysOnNodes(4), "0/2", "1/2"]);
  using _now = spyOn(performance, "now").mockImplementation(() => site.asked.length * 5 * SECOND);
  await findAsset(site, VISIT, HERE);
  expect(site.asked).toHaveLength(4);
});

test("a search makes a limited number of requests", async () => {
  const site = siteOf(Array.from({ length: 2 * REQUESTS_MAX }, (_, release) => `bob/${release}`));
  await findAsset(site, VISIT, HERE);
  expect(site.asked).toHaveLength(REQUESTS_MAX);
});
