import { expect, test } from "bun:test";
import { type Protections, withProtections } from "./protections.ts";
import { parseServiceConfig } from "./service_config.ts";

function release(toml: string): Protections {
  const { settings, allow, capsid, isPublic } = parseServiceConfig("cell.toml", toml);
  return {
    service: "web",
    ...settings && { settings },
    ...allow && { allow },
    ...capsid && { capsid },
    ...isPublic && { isPublic },
  };
}

const from = (...ranges: string[]): string => `[cell.http]\nallow_from = ${JSON.stringify(ranges)}`;
const access = (...names: string[]): string => `[cell.access]\nallow = ${JSON.stringify(names)}`;
const PASSWORD = '[cell.http]\npassword = "NEW"';
const CLUSTER = `ed25519:${"ab".repeat(32)}`;

test.each([
  ["a first password", PASSWORD, '[cell.http]\nhosts = ["a.test"]', `${PASSWORD}\nhosts = ["a.test"]`],
  ["another secret", PASSWORD, '[cell.http]\npassword = "OLD"', PASSWORD],
  ["an earlier password", "[cell.http]", PASSWORD, PASSWORD],
  ["a password against other clusters", PASSWORD, "[cell]\npublic = true\n[cell.http]", PASSWORD],
  ["nothing of a site for a release without one", PASSWORD, "", ""],
  ["a first allow_from", from("10.0.0.0/8"), "[cell.http]", from("10.0.0.0/8")],
  ["the narrower range", from("10.0.0.0/16"), from("10.0.0.0/8"), from("10.0.0.0/16")],
  ["the narrower earlier range", from("10.0.0.0/8"), from("10.1.2.3"), from("10.1.2.3")],
  ["the common ranges", from("10.0.0.0/8", "fd00::1"), from("10.1.0.0/16", "fd00::/8"), from("10.1.0.0/16", "fd00::1")],
  ["the present ranges if none is common", from("192.0.2.1"), from("192.0.2.2"), from("192.0.2.1")],
  ["a first access list", access(), "", access()],
  ["the common callers", access("ops-*", "web"), access("ops-a*", "old"), access("ops-a*")],
  ["the cluster against anyone", access("*"), access("*@*"), access("*")],
  ["the cluster against another one", access("*"), access("web", CLUSTER), access("web")],
  ["the cluster without a list against anyone", "", access("*@*"), ""],
  ["an earlier cluster without a list against anyone", access("*@*"), "", ""],
  ["the own callers of a list against none", access("web", CLUSTER), "", access("web")],
  ["a first sandbox", '[cell.capsid]\nread = ["/srv"]', "", '[cell.capsid]\nread = ["/srv"]'],
  ["a sandbox that was off", "[cell.capsid]", '[cell.capsid]\nsandbox = "off"', "[cell.capsid]"],
  ["an earlier sandbox", '[cell.capsid]\nsandbox = "off"', "[cell.capsid]", "[cell.capsid]"],
  [
    "the stricter part of each sandbox, with the earlier limits",
    '[cell.capsid]\nnetwork = "none"\nread = ["/srv/a"]\nmemory = "32MB"',
    '[cell.capsid]\nsandbox = "required"\nread = ["/opt"]\nwrite = ["/srv"]',
    '[cell.capsid]\nsandbox = "required"\nnetwork = "none"\nread = ["/srv/a"]',
  ],
  ["a first [cell.data]", '[cell.data]\nbackup = "/b"', "", '[cell.data]\nbackup = "/b"'],
  [
    "the backup and the greater numbers",
    '[cell.data]\nbackup = "/new"',
    '[cell.data]\nbackup = "/old"\ncopies = 1\nstay_up = true\nbackup_keep = "1d"\nexclude = ["tmp/"]',
    '[cell.data]\nbackup = "/new"\nexclude = ["tmp/"]',
  ],
  ["more earlier copies", "[cell.data]", "[cell.data]\ncopies = 5", "[cell.data]\ncopies = 5"],
])("a rollback keeps %s", (_, present, earlier, expected) => {
  const { manifest, kept } = withProtections(release(earlier), release(present));
  expect(manifest).toEqual(release(expected));
  expect(kept.length > 0).toBe(earlier !== expected);
  expect(withProtections(release(earlier), manifest).manifest).toEqual(manifest);
});

test("a rollback is refused if an earlier port leads past the password", () => {
  const earlier = release('[cell.http]\n[cell.ports]\n8000 = "{port}"');
  expect(() => withProtections(earlier, release(PASSWORD))).toThrow("leads to the site without its password");
});
