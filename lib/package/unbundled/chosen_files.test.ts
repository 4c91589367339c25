/** The settings that choose a program's files: `source`, `files` and `exclude`. */
import { expect, test } from "bun:test";
import { truncateSync } from "node:fs";
import { dirname } from "node:path";
import { MIB } from "../../base/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { buildPackage, packageManifest } from "../mod.ts";

function writeProject(place: TestHome, names: readonly string[]): void {
  place.write("repo/.gitignore", "/node_modules\n/build\n");
  place.write("repo/package.json", '{ "dependencies": { "next": "1" }, "scripts": { "start": "node build/index" } }');
  place.write("repo/node_modules/next/package.json", "{}");
  for (const name of names) place.write(`repo/${name}`, "");
}

async function pack(place: TestHome, settings: string): Promise<{ names: string[]; data: string[]; warnings: string }> {
  const { sha256, warnings } = await buildPackage(dirname(place.write("repo/web/cell.toml", `[cell]\n${settings}`)));
  const { shown = {}, writable = {} } = packageManifest(sha256).tree ?? {};
  return { names: Object.keys(shown), data: Object.keys(writable), warnings: warnings.join("\n") };
}

test("a package that is too large names its folders, and exclude leaves them out of the source", async () => {
  await using place = new TestHome();
  const built = ["build/.next/page.js", "build/index.js", "build/node_modules/next/index.js"];
  writeProject(place, [...built, "build/.env", "build/index.map", "videos/2026/a.mp4"]);
  truncateSync(place.write("repo/node_modules/next/dist.bin", ""), 200 * MIB);
  truncateSync(place.write("repo/videos/b.mp4", ""), 100 * MIB);
  for (let index = 0; index < 20; index++) truncateSync(place.write(`repo/part${index}.map`, ""), 90 * MIB);
  const settings = 'source = ".."\ncommand = ["node", "build"]\nfiles = ["build/**"]\n';
  await expect(pack(place, settings)).rejects.toThrow(/are node_modules\/next \(200.*videos \(100.*\[cell\] exclude/);
  expect(await pack(place, `${settings}exclude = ["node_modules/**", "/videos/", "*.map"]`))
    .toEqual({ names: [".gitignore", ...built, "package.json"], data: [], warnings: "" });
  await expect(pack(place, 'source = "../src"')).rejects.toThrow("[cell] source: there is no folder");
});

test("a command that names code outside of the package gets a warning", async () => {
  await using place = new TestHome();
  writeProject(place, ["build/index.js", "jobs.js"]);
  for (const command of ['"node", "build"', '"sh", "-c", "exec node build/index.js"', '"npm", "start"']) {
    expect((await pack(place, `source = ".."\ncommand = [${command}]`)).warnings).toEndWith('files = ["build"]');
  }
  const { warnings } = await pack(place, 'command = ["node", "../jobs.js"]\nfiles = ["../jobs.js"]');
  expect(warnings).toMatch(/jobs\.js.*\[cell\] source/);
});

test("a built folder brings no logins, and a single build command adds no dot files", async () => {
  await using place = new TestHome();
  writeProject(place, [".libs/a", ".npmrc", ".ssh/id_rsa", "a"].map((name) => `web/out/${name}`));
  place.write("repo/web/.gitignore", "*");
  const settings = 'command = ["true"]\nfiles = ["out"]\n';
  expect((await pack(place, `${settings}build = [["make"]]`)).names).toEqual(["out/.libs/a", "out/a"]);
  expect((await pack(place, `${settings}build = ["make"]`)).names).toEqual(["out/a"]);
});
