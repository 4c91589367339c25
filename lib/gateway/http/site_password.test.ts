import { expect, test } from "bun:test";
import type { SiteRequest } from "../proxy/mod.ts";
import { answerWithPassword } from "./site_password.ts";

test.each(["public, max-age=60", "no-store"])("no CDN may keep a protected page with %s", async (forBrowsers) => {
  const request = new Request("http://web/", { headers: { authorization: `Basic ${btoa(":a")}` } });
  const head: SiteRequest["head"] = { method: "GET", target: "/", headers: [], address: "" };
  const headers = { "cache-control": forBrowsers, "cdn-cache-control": "max-age=60", "x-accel-expires": "60" };
  const asked = { request, head } as SiteRequest;
  const response = await answerWithPassword(asked, undefined, async () => new Response(null, { headers }));
  expect([...response!.headers]).toEqual([["cache-control", `private, ${forBrowsers.replace("public, ", "")}`]]);
});
