import { expect, test } from "bun:test";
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
