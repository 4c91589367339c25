import { expect, test } from "bun:test";
import { CanaryCookies, markPage, type Visit } from "./canary_cookie.ts";

const PAGE = { accept: "text/html,*/*" };
const cookies = new CanaryCookies((service) => service === "plain" ? undefined : { release: 7, share: 0.1 });

function visit(headers: Record<string, string>, service = "web", path = "app.js"): Visit | undefined {
  return cookies.visitOf(service, new Request(`http://shop.test/${path}`, { headers }));
}

test("a visitor keeps the lot of its first page, for that service and that canary", () => {
  const { lot, setCookie } = visit(PAGE)!;
  const cookie = `session=1; ${setCookie!.split(";")[0]}`;
  expect(visit({ cookie })).toEqual({ lot, isPage: false });
  expect(visit({ ...PAGE, cookie })).toEqual({ lot, isPage: true });
  expect(visit({ cookie }, "admin")).toBeUndefined();
  expect(visit({ cookie: cookie.replace("=7-", "=6-") })).toBeUndefined();
});

test("a site without a canary, and a client that is no browser, get no lot", () => {
  expect([visit(PAGE, "plain"), visit({}), visit({ cookie: "cell-canary-web=7-1e9" })]).toEqual(
    Array(3).fill(undefined),
  );
});

test("a visitor keeps its lot during the roll-out after the canary", () => {
  expect(visit({ ...PAGE, cookie: "cell-canary-plain=7-9500" }, "plain")).toEqual({ lot: 0.95 });
});

test("the canary gets its share of even 50 visitors", () => {
  const drawn = Array.from({ length: 50 }, () => visit(PAGE)!.lot).filter((lot) => lot >= 0.9);
  expect(drawn.length).toBeWithin(3, 8);
});

test("a script can fall back on the other release", () => {
  const referer = "http://shop.test/";
  expect(visit({ referer })).toMatchObject({ lot: 0, otherLot: 0.9999 });
  expect(visit({ referer, cookie: "cell-canary-web=7-9500" })).toMatchObject({ lot: 0.95, otherLot: 0 });
  expect(visit({ referer }, "web", "api/orders?file=a.js")).toBeUndefined();
  expect(visit({ referer, "sec-fetch-dest": "empty" })).toBeUndefined();
});

test("a shared cache may not store a page", () => {
  const headers = new Headers({ "cache-control": "Public, max-age=60, s-maxage=600" });
  markPage(visit(PAGE)!, headers);
  expect(headers.get("cache-control")).toBe("private, max-age=60");
});
