import { expect, test } from "bun:test";
import type { Site } from "../proxy/mod.ts";
import { requestTarget } from "./request_target.ts";
import { SiteHandler } from "./site_handler.ts";

const LISTED = "https://app.example";

/** Stands in for an object of which a request without a password reaches only these parts. */
function only<T>(parts: NoInfer<Partial<T>> = {}): T {
  return parts as T;
}

test.each([
  ["OPTIONS", "/rpc/add", LISTED, 204],
  ["OPTIONS", "/rpc/add", "https://other.example", 401],
  ["OPTIONS", "/page", LISTED, 401],
  ["POST", "/rpc/add", LISTED, 401],
])("without the site's password, %s %s from %s gets %d", async (method, path, origin, status) => {
  const handler = new SiteHandler(
    only(),
    only({ admitToSite: () => only(), listedOrigin: () => origin === LISTED ? origin : undefined }),
    only(),
    only(),
  );
  const request = new Request(`https://example.com${path}`, { method });
  const site = { service: "web", methods: "/rpc", hasPassword: true };
  const response = await handler.answerPublic(request, only(), only(site), requestTarget(request.url), only());
  expect(response?.status).toBe(status);
});

test.each([
  [{}, "https://other.example"],
  [{ "access-control-allow-credentials": "true" }, null],
])("with the headers %j, a preflight passes without the password and the program, for %s", async (own, allowed) => {
  const handler = new SiteHandler(only(), only({ admitToSite: () => only() }), only(), only());
  const headers = { origin: "https://other.example", "access-control-request-method": "PUT" };
  const request = new Request("https://example.com/page", { method: "OPTIONS", headers });
  const site = only<Site>({ service: "web", methods: null, hasPassword: true, settings: only({ headers: own }) });
  const response = (await handler.answerPublic(request, only(), site, requestTarget(request.url), only()))!;
  expect([response.status, response.headers.get("access-control-allow-origin")]).toEqual([204, allowed]);
  expect(response.headers.has("access-control-allow-credentials")).toBe(false);
});
