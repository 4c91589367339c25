import { expect, test } from "bun:test";
import { httpSettings } from "../../service/http_settings/mod.ts";
import { withSiteHeaders } from "./site_headers.ts";

function headersAfter(table: object, status: number, headers: Record<string, string>): Record<string, string> {
  const settings = httpSettings({ "cell.http.headers": table });
  return Object.fromEntries(withSiteHeaders(new Response(null, { status, headers }), settings).headers);
}

test("a site's header replaces the program's in any letter case, and an empty one removes it", () => {
  const table = { "X-Frame-Options": " DENY", SERVER: "", "X-XSS-Protection": 0 };
  expect(headersAfter(table, 200, { "x-frame-options": "SAMEORIGIN", server: "php", etag: "1" }))
    .toEqual({ "x-frame-options": "DENY", "x-xss-protection": "0", etag: "1" });
});

test.each([
  [200, "no-cache", { "cache-control": "public, max-age=60", "cdn-cache-control": "max-age=60" }],
  [200, "private", { "cache-control": "private, max-age=60" }],
  [200, "no-store", { "cache-control": "private, no-store" }],
  [404, "", { "cache-control": "private, no-store" }],
  [503, "no-store", { "cache-control": "private, no-store" }],
])("a site's Cache-Control lets no shared cache keep what it must not (%d, %s)", (status, own, expected) => {
  const table = { "Cache-Control": "public, max-age=60", "CDN-Cache-Control": "max-age=60" };
  expect(headersAfter(table, status, { "cache-control": own })).toEqual(expected);
});

test("no shared cache keeps an answer with a cookie", () => {
  expect(headersAfter({ "Cache-Control": "public, max-age=60" }, 200, { "set-cookie": "session=1" }))
    .toMatchObject({ "cache-control": "private, max-age=60" });
});

test("a site's Vary adds to that of the compression", () => {
  expect(headersAfter({ Vary: "Origin" }, 200, { vary: "Accept-Encoding" })).toEqual({
    vary: "Accept-Encoding, Origin",
  });
});
