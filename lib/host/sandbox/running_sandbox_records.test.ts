import { expect, test } from "bun:test";
import { chmodSync, existsSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { holdsWithin, MIB } from "../../base/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { imagesDirectory } from "../home/mod.ts";
import type { SandboxPlan } from "./sandbox_plan.ts";
import {
  makeOwnFolder,
  removeSandbox,
  removeSandboxesBut,
  storedSandboxes,
  storeSandbox,
  temporaryFolderOf,
} from "./running_sandbox_records.ts";

test.each([
  ["its end", removeSandbox],
  ["the next agent", () => removeSandboxesBut([])],
])("read-only folders that a service has left go with %s, and no link is followed", async (_, remove) => {
  await using place = new TestHome();
  const own = makeOwnFolder();
  const cache = join(own, "cache");
  const outside = join(place.folder, "outside");
  mkdirSync(outside, { mode: 0o500 });
  mkdirSync(join(cache, "closed"), { recursive: true });
  writeFileSync(join(cache, "closed/file"), "");
  symlinkSync(outside, join(cache, "link"));
  chmodSync(join(cache, "closed"), 0);
  chmodSync(cache, 0o555);
  remove(own);
  expect(existsSync(own)).toBe(false);
  expect(statSync(outside).mode & 0o777).toBe(0o500);
});

test("a large folder of a sandbox is removed in the background", async () => {
  await using _place = new TestHome();
  const own = makeOwnFolder();
  const folder = temporaryFolderOf(own);
  mkdirSync(join(folder, "closed"), { recursive: true });
  writeFileSync(join(folder, "closed/file"), Buffer.alloc(3 * MIB));
  chmodSync(join(folder, "closed"), 0);
  removeSandbox(own);
  expect([existsSync(own), existsSync(folder)]).toEqual([false, true]);
  await holdsWithin(Infinity, () => !existsSync(folder));
});

test.skipIf(process.platform !== "linux")("a record of an earlier boot names no process of this one", async () => {
  await using _place = new TestHome();
  const sandbox = {
    plan: Object({ ownFolder: makeOwnFolder(), read: ["/usr"] }) as SandboxPlan,
    launcher: { pid: 412, startTicks: 1830 },
  };
  const file = `${sandbox.plan.ownFolder}.json`;
  storeSandbox(sandbox);
  expect(storedSandboxes()).toEqual([sandbox]);
  writeFileSync(file, readFileSync(file, "utf8").replace(/"boot":"[^"]+"/, '"boot":"earlier"'));
  expect(storedSandboxes()).toEqual([]);
  // An earlier version of cell names no boot, and its workers may still run.
  writeFileSync(file, JSON.stringify(sandbox));
  expect(storedSandboxes()).toEqual([sandbox]);
});

test("a record, which confined code can read, does not tell the digest of an image", async () => {
  await using _place = new TestHome();
  const read = ["/usr", join(imagesDirectory(), "roots", "a".repeat(64))];
  storeSandbox(Object({ plan: { ownFolder: makeOwnFolder(), read } }));
  expect(storedSandboxes().map(({ plan }) => plan.read)).toEqual([["/usr"]]);
});
