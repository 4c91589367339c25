import { expect, test } from "bun:test";
import { requestTarget } from "./request_target.ts";

test.each([
  ["http://shop/api/x?a=/../b#top", "/api/x?a=/../b"],
  ["http://shop:99999/api/../admin?a", "/admin?a"],
  ["http://xn--a.example.com/api/%2E%2e/admin", "/admin"],
  ["http://shop:99999/api/..\\admin", "/admin"],
  ["/../.well-known//x?", "/.well-known//x?"],
])("the target of %s is %s", (url, text) => {
  expect(requestTarget(url).text).toBe(text);
});
