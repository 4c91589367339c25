import { expect, test } from "bun:test";
import type { RunningRelease } from "../../rpc/routing/mod.ts";
import { type Visit, visitOf } from "./visit.ts";
import { lacksAsset, mayReplace, otherReleases, SEARCHED_NODES_MAX, VisitorRouter } from "./visitor_router.ts";

type Fields = Record<string, string>;

const PAGE = { accept: "text/html,*/*" };
const FROM_PAGE = { referer: "http://shop.test/" };
const HTML = { "content-type": "text/html" };
const HASHED = "/assets/index-Bx3dEf9h.js";
const OLD = release("1", "old");
const NEW = release("2", "new", "on trial");
const TRIAL = [OLD, NEW];

function release(key: string, tag: string, state: RunningRelease["state"] = "settled"): RunningRelease {
  return { key, site: { tag, hasStaticFiles: false }, state };
}

function visit(headers: Fields, path = "/", sitePath = "/"): Visit {
  const request = new Request(`http://shop.test${path}`, { headers: { host: "shop.test", ...headers } });
  return visitOf("web", sitePath, request, path)!;
}

/** The headers of a response of the last of `releases`, as the client gets them. */
function marked(asked: Visit, headers: Fields = HTML, releases = TRIAL, router = new VisitorRouter()): Headers {
  const response = new Response(null, { headers });
  router.mark(asked, releases, { ...router.affinityOf(asked, releases), picked: releases.at(-1)! }, response);
  return response.headers;
}

const cookie = `session=1; ${marked(visit(PAGE)).get("set-cookie")!.split(";")[0]}`;

test("a visitor keeps the release of its first page, at another gateway and in a later wave", () => {
  const wave = [release("4", "old"), release("ann/2", "new"), release("bob/7", "new")];
  for (const headers of [PAGE, FROM_PAGE, {}]) {
    expect(new VisitorRouter().affinityOf(visit({ ...headers, cookie }), wave).keys).toEqual(["ann/2", "bob/7"]);
  }
});

test("the next overlap assigns a visitor afresh", () => {
  const next = [release("2", "new"), release("3", "newer", "on trial")];
  expect(new VisitorRouter().affinityOf(visit({ ...PAGE, cookie }), next).keys).toBeUndefined();
  expect(marked(visit({ ...PAGE, cookie }), HTML, next).get("set-cookie")).toContain("-newer;");
});

test("a client that is no browser is split by request, also with a malformed or foreign cookie", () => {
  for (const cookie of ["", "cell-canary-web=7-1e9-a", "cell-canary-admin=7-1-a"]) {
    expect(visit({ cookie })).toBeUndefined();
  }
});

test("a release that runs alone, or beside an old species, answers unchanged", () => {
  for (const releases of [[OLD], [release("0", "older", "superseded"), OLD]]) {
    expect(Object.fromEntries(marked(visit(PAGE), HTML, releases))).toEqual(HTML);
  }
});

test("an instance on a node of Cell 0.2.0 makes no overlap by itself", () => {
  const untagged = { ...OLD, key: "ann/1", site: undefined };
  expect(Object.fromEntries(marked(visit(PAGE), HTML, [untagged, OLD]))).toEqual(HTML);
  expect(marked(visit(PAGE), HTML, [untagged, NEW]).has("set-cookie")).toBeTrue();
});

test("a tab from before the overlap stays with the old release, and another service's tab draws a lot", () => {
  const router = new VisitorRouter();
  marked(visit(PAGE), HTML, [OLD], router);
  expect(router.affinityOf(visit(FROM_PAGE, "/api/orders"), TRIAL)).toEqual({ lot: 0, keys: [OLD.key] });
  expect(marked(visit(FROM_PAGE, "/api/orders", "/api"), {}).has("set-cookie")).toBeTrue();
});

test("the canary gets its share of even 50 visitors", () => {
  const router = new VisitorRouter();
  const drawn = Array.from({ length: 50 }, () => router.affinityOf(visit(PAGE), TRIAL).lot!).filter((lot) =>
    lot >= 0.9
  );
  expect(drawn.length).toBeWithin(3, 8);
});

test("a shared cache may not store a page, and a cached answer never has the cookie", () => {
  const cached = { "cache-control": "Public, max-age=60, s-maxage=600", "cdn-cache-control": "max-age=600" };
  expect(Object.fromEntries(marked(visit({ ...PAGE, cookie }), { ...HTML, ...cached })))
    .toEqual({ ...HTML, "cache-control": "private, max-age=60" });
  expect(marked(visit(PAGE), { ...HTML, ...cached }).get("cache-control")).toBe("private, max-age=60");
  expect(marked(visit({ ...PAGE, cookie }), { location: "/login" }).get("cache-control")).toBe("private");
  const expired = { location: "/login", expires: "Thu, 19 Nov 1981 08:52:00 GMT" };
  expect(marked(visit(PAGE), expired).has("set-cookie")).toBeTrue();
  for (const asked of [visit(PAGE, HASHED), visit(PAGE, "/a.pdf"), visit(FROM_PAGE, "/api/a", "/api")]) {
    expect(Object.fromEntries(marked(asked, cached))).toEqual(cached);
  }
});

test("only a hashed asset falls back on the old release", () => {
  const isServed = (headers: Fields, path: string): boolean => {
    const asked = visit({ ...headers, cookie }, path);
    return lacksAsset(asked, new Response(null, { status: 404 })) &&
      otherReleases(asked, TRIAL, NEW).some((other) => mayReplace(asked, other, new Response()));
  };
  const paths = [HASHED, "/_next/static/a/b.js", "/app-settings.js", "/app.js", "/old-Bx3dEf9h.html", "/a?b=c.js"];
  for (const headers of [FROM_PAGE, PAGE, {}]) {
    expect(paths.filter((path) => isServed(headers, path))).toEqual(paths.slice(0, 2));
  }
  expect(lacksAsset(visit({}, HASHED), new Response(null, { headers: HTML }))).toBeTrue();
});

test("any script can fall back on the release on trial", () => {
  for (const asked of [visit(FROM_PAGE, "/app.js"), visit({ ...FROM_PAGE, cookie }, "/app.js")]) {
    expect(otherReleases(asked, TRIAL, OLD)).toEqual([NEW]);
    expect(mayReplace(asked, NEW, new Response())).toBeTrue();
  }
});

test("other nodes with the same release are asked only for static files, and only a few", () => {
  const nodes = Array.from({ length: 2 * SEARCHED_NODES_MAX }, (_, node) => release(`${node}/1`, "old"));
  expect(otherReleases(visit({}, HASHED), nodes, OLD)).toEqual([]);
  const withFiles = nodes.map((one) => ({ ...one, site: { tag: "old", hasStaticFiles: true } }));
  expect(otherReleases(visit({}, HASHED), withFiles, OLD)).toHaveLength(SEARCHED_NODES_MAX);
});
