import { expect, test } from "bun:test";
import { spansAfter } from "../../rpc/recording/mod.ts";
import { causedBy, requestIdOf, RequestRecorder } from "../http_mapping/mod.ts";
import { statusResponse } from "./error_page.ts";
import { HttpProxy } from "./http_proxy.ts";

test.each([
  ["before any call", "UNAVAILABLE"],
  ["during a call", "UNAVAILABLE"],
  ["after a cancelled call", "UNAVAILABLE"],
  ["after a failed call", "NOT_FOUND"],
])("a 503 that Cell makes %s has one failed span", (when, code) => {
  const recorder = new RequestRecorder(undefined);
  const stopping = new AbortController().signal;
  const proxy = new HttpProxy({ name: "gateway", trustedProxies: [], tracer: undefined, recorder, stopping, log() {} });
  const request = new Request("http://shop/cart/4711?key=secret");
  const span = when === "before any call" ? undefined : recorder.ofSite(request, "shop", "/cart/4711", {});
  if (when === "after a cancelled call") span?.end("CANCELLED");
  if (when === "after a failed call") span?.end("NOT_FOUND");
  proxy.finish(request, causedBy(statusResponse(503), "too many requests"), { service: "shop" });
  if (when === "during a call") span?.end(undefined);
  expect(spansAfter(null).filter(({ id, code }) => id === requestIdOf(request) && code !== "CANCELLED"))
    .toMatchObject([{ service: "shop", name: "GET /cart/*", code }]);
});
