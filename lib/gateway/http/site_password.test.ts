import { expect, test } from "bun:test";
import { eachOnSteadyClock } from "../../base/testing/mod.ts";
import type { RunningRelease } from "../../rpc/routing/mod.ts";
import { PASSWORD_CHALLENGE } from "../../service/proxy_protocol/mod.ts";
import { type ProtectedRequest, SitePasswords, WAIT_MS_MAX, WAITING_MAX } from "./site_password.ts";

const CONFIRMED = { status: 204, headers: { "www-authenticate": PASSWORD_CHALLENGE } };
const OPEN: RunningRelease = { key: "1", state: "settled", site: { tag: "a", hasStaticFiles: false } };
const GUARDED: RunningRelease = { key: "2", state: "on trial", site: { ...OPEN.site!, hasPassword: true } };
const clock = eachOnSteadyClock();

function answering(answer: () => Response): SitePasswords {
  return new SitePasswords({ answer: async () => answer(), releasesOf: async () => [] });
}

/** A site whose open release gets every check that does not ask for the release with the password "a". */
function rollingOut(releases: RunningRelease[]): (asked: ProtectedRequest) => Promise<number | undefined> {
  const passwords = new SitePasswords({
    releasesOf: async () => releases,
    answer: async ({ affinity, head }) => {
      const status = head.headers.includes(`check ${btoa(":a")}`) ? 204 : 401;
      return new Response(null, affinity?.keys?.includes(GUARDED.key) ? { ...CONFIRMED, status } : {});
    },
  });
  return async (asked) => (await passwords.answer(asked, false, async () => new Response()))?.status;
}

function visit(password: string, address = "192.0.2.1", service = "web"): ProtectedRequest {
  const request = new Request("http://web/", { headers: { authorization: `Basic ${btoa(`:${password}`)}` } });
  const head = { method: "GET", target: "/", headers: [], address };
  // By default, a visitor's wait runs out at once.
  const isOpen = (): boolean => (clock.nowMs += WAIT_MS_MAX, false);
  return Object({ request, head, service, site: { path: "/" }, isOpen, server: { timeout() {} } });
}

test.each(["public, max-age=60", "no-store"])("no CDN may keep a protected page with %s", async (forBrowsers) => {
  const headers = { "cache-control": forBrowsers, "cdn-cache-control": "max-age=60", "x-accel-expires": "60" };
  const passwords = answering(() => new Response(null, CONFIRMED));
  const response = await passwords.answer(visit("a"), false, async () => new Response(null, { headers }));
  expect([...response!.headers]).toEqual([["cache-control", `private, ${forBrowsers.replace("public, ", "")}`]]);
});

test.each([200, 204, 302, 404, 500])("an open release that answers %d gets only confirmed visitors", async (status) => {
  let answer: ResponseInit = { status };
  const passwords = answering(() => new Response(null, answer));
  const statusOf = async (asked: ProtectedRequest, isTyped = false): Promise<number | undefined> =>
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
  const passwords = answering(() => new Response("inside", { status, headers }));
  const response = (await passwords.answer(visit("a"), false, async () => new Response()))!;
  expect(response.status).toBe(status === 429 ? 429 : 503);
  expect(`${[...response.headers]} ${await response.text()}`).not.toContain("inside");
});

test("a wrong password is asked for again", async () => {
  const passwords = answering(() => new Response(null, { ...CONFIRMED, status: 401 }));
  const { status, headers } = (await passwords.answer(visit("a"), false, async () => new Response()))!;
  expect([status, headers.get("www-authenticate")]).toEqual([401, PASSWORD_CHALLENGE]);
});

test("a visitor who leaves during the check is no failure of the site", async () => {
  const passwords = answering(() => new Response(null, { status: 503 }));
  const request = new Request(visit("a").request, { signal: AbortSignal.abort() });
  expect((await passwords.answer({ ...visit("a"), request }, false, async () => new Response()))?.status).toBe(499);
});

test("of two releases, the one with the password gets the check", async () => {
  expect(await Promise.all([visit("a"), visit("b")].map(rollingOut([OPEN, GUARDED])))).toEqual([200, 401]);
});

test.each([["a", 200], ["b", 401]])(
  "password %s waits for the first release with one, and gets %d",
  async (word, status) => {
    const releases = [OPEN];
    expect(await rollingOut(releases)({ ...visit(word), isOpen: () => (releases.push(GUARDED), false) })).toBe(status);
  },
);

test("a waiting visitor enters a site that drops its password, but does not count as confirmed", async () => {
  const statusOf = rollingOut([OPEN]);
  expect([await statusOf({ ...visit("b"), isOpen: () => true }), await statusOf(visit("b"))]).toEqual([200, 503]);
});

test("only so many visitors wait", async () => {
  const statusOf = rollingOut([OPEN]);
  let isOpen = false;
  const enter = (): Promise<number | undefined> => statusOf({ ...visit("a"), isOpen: () => isOpen });
  const waiting = Array.from({ length: WAITING_MAX }, enter);
  expect(await enter()).toBe(503);
  isOpen = true;
  expect(new Set([...await Promise.all(waiting), await enter()])).toEqual(new Set([200]));
});
