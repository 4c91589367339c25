import { expect, test } from "bun:test";
import { SiteDirectory } from "./site_directory.ts";

const SITE = { service: "web", hosts: ["example.com"], path: "/", methods: null };

test.each([
  ["has dropped its password", true, { sites: [SITE] }],
  ["keeps its password", false, { sites: [SITE], rules: [{ service: "web", hasPassword: true }] }],
  ["has dropped its host too", false, { sites: [{ ...SITE, hosts: [] }] }],
  ["is removed", false, { sites: [] }],
])("a site that %s is open to a waiting visitor: %p", (_, isOpen, state) => {
  expect(new SiteDirectory(Object({ state })).isOpen({ ...SITE, hasPassword: true })).toBe(isOpen);
});
