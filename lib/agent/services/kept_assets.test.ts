import { expect, test } from "bun:test";
import { existsSync, mkdirSync, readdirSync, renameSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { assetFolder } from "../../host/home/mod.ts";
import { buildPackage, packagePath } from "../../project/package/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { KeptAssets, PAST_PACKAGES_MAX } from "./kept_assets.ts";

test("the hashed assets of a release stay until its package or its service is removed", async () => {
  await using home = new TestHome();
  const build = async (folder: string, script: string): Promise<string> => {
    for (const name of [script, "app-settings.js", "index.html"]) home.write(`${folder}/dist/${name}`, name);
    home.write(`${folder}/dist/.vite/manifest.json`, JSON.stringify({ "main.ts": { file: script } }));
    return (await buildPackage(dirname(home.write(`${folder}/cell.toml`, '[cell.http]\nstatic = "dist"\n')))).sha256;
  };
  const [first, second] = [await build("a/web", "main-aaaaaaaa.js"), await build("b/web", "main-bbbbbbbb.js")];
  const folder = assetFolder("web");
  const lines: string[] = [];
  const update = (needed?: string[]) => new KeptAssets(() => needed, (line) => lines.push(line)).update("web");
  const files = () => [...new Bun.Glob("**").scanSync(folder)].map((path) => basename(path)).sort();

  await update([first]);
  await update([second]);
  expect(files()).toEqual(["main-aaaaaaaa.js", "main-bbbbbbbb.js"]);

  renameSync(packagePath(first), `${packagePath(first)}.removed`);
  for (let number = 0; number <= PAST_PACKAGES_MAX; number++) {
    const sha256 = String(number).padStart(64, "0");
    for (const path of [packagePath(sha256), join(folder, sha256)]) mkdirSync(path);
  }
  await update([second]);
  expect([files(), readdirSync(folder).length]).toEqual([["main-bbbbbbbb.js"], PAST_PACKAGES_MAX + 1]);

  await update();
  expect([existsSync(folder), lines]).toEqual([false, []]);
});
