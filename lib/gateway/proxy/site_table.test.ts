import { expect, test } from "bun:test";
import { hostName, SiteTable } from "./site_table.ts";

const TABLE = new SiteTable([
  { service: "web", hosts: ["shop.example.com"], path: "/", methods: null },
  { service: "api", hosts: ["shop.example.com", "only.example.com"], path: "/api", methods: null },
  { service: "v2", hosts: ["shop.example.com"], path: "/api/v2", methods: null },
  { service: "tenants", hosts: ["*.example.com"], path: "/", methods: null },
  { service: "eu", hosts: ["*.eu.example.com"], path: "/", methods: null },
]);

test.each([
  ["shop.example.com", "/", "web"],
  ["SHOP.example.com.:8080", "/apiary", "web"],
  ["shop.example.com", "/api", "api"],
  ["shop.example.com", "/api/v22", "api"],
  ["shop.example.com", "/api/v2/x", "v2"],
  ["a.example.com", "/api", "tenants"],
  ["a.b.example.com", "/", "tenants"],
  ["a.eu.example.com", "/", "eu"],
])("%s%s belongs to %s", (host, path, service) => {
  expect(TABLE.find(hostName(host), path)).toMatchObject({ site: { service }, isPublished: true });
});

test("a claimed host has no other paths, not even those of a wildcard, and other hosts have no site", () => {
  expect(TABLE.find("only.example.com", "/metrics")).toEqual({ site: undefined, isPublished: true });
  for (const host of ["example.com", "shop.example.com, evil", "*.example.com", "nobody.localhost", "", "[::1]"]) {
    expect(TABLE.find(hostName(host), "/")).toBeUndefined();
  }
});

test("NAME.localhost leads to every path of a service, and does not publish it", () => {
  expect(TABLE.find("api.localhost", "/")).toMatchObject({ site: { service: "api" }, isPublished: false });
});
