import { expect, test } from "bun:test";
import { openNameWarnings } from "./open_names.ts";

const SITE = { service: "wiki", path: "/", methods: null };

test.each(["wiki.internal", "wiki.lan", "wiki", "nas.home.arpa"])(
  "a public node with %s is told of allow_from",
  (host) => {
    const warnings = openNameWarnings([{ ...SITE, hosts: [host, "wiki.example.com"] }], ["vps"]);
    expect(warnings).toEqual([
      expect.stringMatching(new RegExp(`^wiki: .* on vps can ask it for ${host}\\. .*allow_from`)),
    ]);
  },
);

test("a public name and a private site need no warning", () => {
  const sites = [{ ...SITE, hosts: ["wiki.example.com"] }, { ...SITE, hosts: ["wiki.internal"], allowFrom: [] }];
  expect(openNameWarnings(sites, ["vps"])).toEqual([]);
});
