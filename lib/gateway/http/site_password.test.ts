import { expect, test } from "bun:test";
import { PASSWORD_CHALLENGE } from "../../service/proxy_protocol/mod.ts";
import type { SiteRequest } from "../proxy/mod.ts";
import { SitePasswords } from "./site_password.ts";

const CONFIRMED = { status: 204, headers: { "www-authenticate": PASSWORD_CHALLENGE } };

function visit(password: string, address = "192.0.2.1", service = "web"): SiteRequest {
  const request = new Request("http://web/", { headers: { authorization: `Basic ${btoa(`:${password}`)}` } });
  const head = { method: "GET", target: "/", headers: [], address };
  return Object({ request, head, service, server: { timeout() {} } });
}

test.each(["public, max-age=60", "no-store"])("no CDN may keep a protected page with %s", async (forBrowsers) => {
  const headers = { "cache-control": forBrowsers, "cdn-cache-control": "max-age=60", "x-accel-expires": "60" };
  const passwords = new SitePasswords({ answer: async () => new Response(null, CONFIRMED) });
  const response = await passwords.answer(visit("a"), false, async () => new Response(null, { headers }));
  expect([...response!.headers]).toEqual([["cache-control", `private, ${forBrowsers.replace("public, ", "")}`]]);
});

test.each([200, 204, 302, 404, 500])("an open release that answers %d gets only confirmed visitors", async (status) => {
  let answer: ResponseInit = { status };
  const passwords = new SitePasswords({ answer: async () => new Response(null, answer) });
  const statusOf = async (asked: SiteRequest, isTyped = false): Promise<number | undefined> =>
    (await passwords.answer(asked, isTyped, async () => new Response()))?.status;
  expect([await statusOf(visit("a")), await statusOf(visit("a"), true)]).toEqual([503, 503]);
  answer = CONFIRMED;
  expect(await statusOf(visit("a"))).toBe(200);
  answer = { status };
  const visits = [visit("a"), visit("b"), visit("a", "192.0.2.2"), visit("a", undefined, "blog")];
  expect(await Promise.all(visits.map((one) => statusOf(one)))).toEqual([200, 503, 503, 503]);
});

test.each([401, 403, 429, 503])("a visitor sees no page or cookie of a check that ends with %d", async (status) => {
  const headers = { "set-cookie": "inside=1" };
  const passwords = new SitePasswords({ answer: async () => new Response("inside", { status, headers }) });
  const response = (await passwords.answer(visit("a"), false, async () => new Response()))!;
  expect(response.status).toBe(status === 429 ? 429 : 503);
  expect(`${[...response.headers]} ${await response.text()}`).not.toContain("inside");
});

test("a wrong password is asked for again", async () => {
  const passwords = new SitePasswords({ answer: async () => new Response(null, { ...CONFIRMED, status: 401 }) });
  const { status, headers } = (await passwords.answer(visit("a"), false, async () => new Response()))!;
  expect([status, headers.get("www-authenticate")]).toEqual([401, PASSWORD_CHALLENGE]);
});

test("a visitor who leaves during the check is no failure of the site", async () => {
  const passwords = new SitePasswords({ answer: async () => new Response(null, { status: 503 }) });
  const request = new Request(visit("a").request, { signal: AbortSignal.abort() });
  expect((await passwords.answer({ ...visit("a"), request }, false, async () => new Response()))?.status).toBe(499);
});
