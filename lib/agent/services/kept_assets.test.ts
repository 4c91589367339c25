import { expect, test } from "bun:test";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { assetFolder } from "../../host/home/mod.ts";
import { buildPackage, openPackage, packagePath, unshareFiles } from "../../package/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { KeptAssets, PAST_PACKAGES_MAX } from "./kept_assets.ts";

test("the hashed assets of a release stay until its package or its service is removed", async () => {
  await using home = new TestHome();
  const build = async (folder: string, script: string): Promise<string> => {
    for (const name of [script, "app-settings.js", "index.html"]) home.write(`${folder}/dist/${name}`, name);
    home.write(`${folder}/dist/.vite/manifest.json`, JSON.stringify({ "main.ts": { file: script } }));
    return (await buildPackage(dirname(home.write(`${folder}/cell.toml`, '[cell.http]\nstatic = "dist"\n')))).sha256;
  };
  const first = await build("a/web", "main-aaaaaaaa.js");
  const second = await build("b/web", "main-bbbbbbbb.js");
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

test("a release without a sandbox changes no kept asset", async () => {
  await using home = new TestHome();
  const early = "early.3f2a9c1b.js";
  const late = "late.4e3b8d2c.js";
  for (const name of [early, late, "index.html"]) home.write(`web/dist/${name}`, "built");
  const { sha256 } = await buildPackage(dirname(home.write("web/cell.toml", '[cell.http]\nstatic = "dist"\n')));
  await unshareFiles(await openPackage(sha256));
  const overwrite = (name: string): void => {
    const path = join(packagePath(sha256), "app/dist", name);
    chmodSync(path, 0o600);
    writeFileSync(path, "changed");
  };
  overwrite(early);
  await new KeptAssets(() => [sha256], () => {}).update("web");
  overwrite(late);
  const kept = [...new Bun.Glob("**").scanSync({ cwd: assetFolder("web"), absolute: true })];
  expect(kept.map((path) => [basename(path), readFileSync(path, "utf8")])).toEqual([[late, "built"]]);
});

test("a damaged package hides no assets of other releases, and adds none to them", async () => {
  await using home = new TestHome();
  const build = async (folder: string, scripts: string[]): Promise<string> => {
    for (const name of [...scripts, "index.html"]) home.write(`${folder}/dist/${name}`, name);
    return (await buildPackage(dirname(home.write(`${folder}/cell.toml`, '[cell.http]\nstatic = "dist"\n')))).sha256;
  };
  const damaged = await build("a/web", ["a.3f2a9c1b.js", "b.4e3b8d2c.js"]);
  const intact = await build("b/web", ["c.5d4c7e3d.js"]);
  chmodSync(join(packagePath(damaged), "app/dist"), 0o700);
  rmSync(join(packagePath(damaged), "app/dist/b.4e3b8d2c.js"));
  const lines: string[] = [];
  await new KeptAssets(() => [damaged, intact], (line) => lines.push(line)).update("web");
  expect([...new Bun.Glob("**").scanSync(assetFolder("web"))]).toEqual([`${intact}/c.5d4c7e3d.js`]);
  expect(lines).toEqual([expect.stringContaining("b.4e3b8d2c.js")]);
});
