import { expect, test } from "bun:test";
import { rememberInstance } from "./sticky_cookie.ts";

test.each([
  ["same-origin", "empty", "Lax"],
  ["cross-site", "document", "Lax"],
  ["cross-site", "empty", "None; Secure; Partitioned"],
  ["cross-site", "iframe", "None; Secure; Partitioned"],
])("a %s request with the destination %s gets a cookie with SameSite=%s", (site, destination, sameSite) => {
  const request = new Request("https://a/", { headers: { "sec-fetch-site": site, "sec-fetch-dest": destination } });
  const headers = new Headers();
  rememberInstance({ service: "web", request }, { stickyInstance: "a1" }, { headers });
  expect(headers.get("set-cookie")).toBe(`cell-instance-web=a1; Path=/; HttpOnly; SameSite=${sameSite}`);
});
