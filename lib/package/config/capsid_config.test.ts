import { expect, test } from "bun:test";
import { MIB } from "../../base/mod.ts";
import { CAPSID_DEFAULTS, parseCapsidSettings } from "../../host/sandbox/mod.ts";
import { parseServiceConfig } from "./service_config.ts";

function capsidOf(...lines: string[]) {
  return parseServiceConfig("cell.toml", ["[cell.capsid]", ...lines].join("\n")).capsid;
}

test("[cell.capsid] is read whole, and a manifest gives the same back", () => {
  const settings = capsidOf(
    'sandbox = "Required"',
    'network = "cluster"',
    'read = ["/srv/photos"]',
    'write = "/srv/out"',
    'memory = "256 mb"',
    'cpu = "50%"',
    "processes = 64",
  );
  expect(settings).toEqual({
    sandbox: "required",
    network: "cluster",
    read: ["/srv/photos"],
    write: ["/srv/out"],
    limits: { memoryBytes: 256 * MIB, cpuShare: 0.5, processes: 64 },
  });
  expect(parseCapsidSettings(JSON.parse(JSON.stringify(settings)))).toEqual(settings!);
});

test("an empty table is not the same as none", () => {
  expect(capsidOf()).toEqual(CAPSID_DEFAULTS);
  expect(parseServiceConfig("cell.toml", "[cell]").capsid).toBeUndefined();
});

test.each([
  ['read = ["photos"]', "is not absolute"],
  ['read = ["~/photos"]', "~ is not expanded"],
  ['read = [""]', "is not absolute"],
  ['write = ["/"]', "the whole machine"],
  ['write = ["/srv/.."]', "the whole machine"],
  ['read = ["/proc/1"]', "other processes"],
  ['write = ["/srv", "/srv/a"]', "lies in /srv"],
  ["read = [1]", "paths in quotes"],
  ['memory = "1MB"', "which an idle worker needs"],
  ["memory = 256", "a size in quotes"],
  ["cpu = 50", "a share of one core"],
  ['cpu = "0%"', "a share of one core"],
  ["processes = 0", "a whole number"],
  ["processes = 1.5", "a whole number"],
  ['sandbox = "docker"', '"bubblewrap", "landlock"'],
  ["sandbox = false", '"off"'],
  ['network = "lan"', '"cluster"'],
  ['network = "none"\nsandbox = "landlock"', "cannot be kept"],
  ['network = "cluster"\nsandbox = "off"', "cannot be kept"],
  ['netwrok = "none"', 'Did you mean network? Write for example network = "all"'],
])("%s is refused with its line and an example", (line, why) => {
  const read = () => capsidOf(line);
  expect(read).toThrow(/^cell\.toml:2: \[cell\.capsid\] .*for example \w+ = /);
  expect(read).toThrow(why);
});

test("a misspelt or misplaced key is shown its place", () => {
  expect(() => capsidOf('memroy = "64MB"')).toThrow("memory");
  expect(() => capsidOf("colour = 1")).toThrow("there is no such key. The keys are sandbox, network, read,");
  expect(() => parseServiceConfig("cell.toml", '[cell]\nsandbox = "off"')).toThrow("below [cell.capsid]");
});

test("a manifest with a sandbox that is not understood is refused", () => {
  for (const wrong of [{ sandbox: "later" }, { read: ["relative"] }, { limits: { processes: -1 } }, { write: 1 }]) {
    expect(() => parseCapsidSettings({ ...CAPSID_DEFAULTS, ...wrong })).toThrow("capsid");
  }
  expect(() => parseCapsidSettings(null)).toThrow("capsid");
});
