import { expect, test } from "bun:test";
import { isIP } from "node:net";
import { forEachFixedSeed, mutateText, mutateValue, SOAK_LIMIT_MS, soakSize } from "../../base/testing/mod.ts";
import { requestTarget } from "../http/request_target.ts";
import { hostName, SiteTable } from "./site_table.ts";
import { TrustedProxies } from "./trusted_proxies.ts";

const SEEDS = soakSize(1000, 300_000);
const WEB = { service: "web", hosts: ["shop.test"], path: "/", methods: null };
const API = { ...WEB, service: "api", path: "/api" };
const OTHER = { service: "other", hosts: ["*.other.test", "other.test"], path: "/a", methods: "/b" };
const PATH_PIECES = ["/", "//", "/.", "/..", "/%2E.", "/.%2e/", "\\", "?", "#", "%2f", ";", "api"];

test("a mutated request goes to the service of its resolved path, whatever another site claims", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const table = new SiteTable([mutateValue(OTHER, random), WEB, API]);
    const rest = mutateText(mutateText("api/a/b?c=/../d", random, PATH_PIECES), random, PATH_PIECES);
    // The HTTP server refuses a target with spaces or control characters.
    const url = `http://shop.test/${rest.replace(/[^!-~]/g, "")}`;
    const expected = /^\/api(?:\/|$)/.test(new URL(url).pathname) ? API : WEB;
    expect([url, table.find("shop.test", requestTarget(url).path)?.site]).toEqual([url, expected]);
  });
}, SOAK_LIMIT_MS);

test("a mutated Host header reaches a site only if it still names the site's host", async () => {
  const table = new SiteTable([WEB]);
  await forEachFixedSeed(SEEDS, (random) => {
    const header = mutateText("Shop.test:443", random, [".", ":", "@", "[", "0"]);
    if (table.find(hostName(header), "/") !== undefined) expect(header).toMatch(/^Shop\.test\.?(?::\d*)?$/);
  });
}, SOAK_LIMIT_MS);

test("the client of a mutated X-Forwarded-For is always an address", async () => {
  const proxies = new TrustedProxies(["192.0.2.0/24", "2001:db8::/32"]);
  await forEachFixedSeed(SEEDS, (random) => {
    const header = mutateText("198.51.100.1, [2001:db8::1]:80, ::ffff:192.0.2.2", random, [":", "%a", "]", ","]);
    expect(isIP(proxies.clientOf("192.0.2.1", header))).not.toBe(0);
  });
}, SOAK_LIMIT_MS);
