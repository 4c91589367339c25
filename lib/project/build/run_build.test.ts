import { expect, test } from "bun:test";
import { on } from "node:events";
import { chownSync, existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { rejection } from "../../base/testing/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import type { BuildStage } from "../../package/mod.ts";
import { buildFor, buildHere, buildOnce, readBuild } from "./mod.ts";

const SILENT = { tell: (): void => {} };
const INSTALL = ["sh", "-c", ": npm ci {arch}; mkdir node_modules ../node_modules && touch ../node_modules/foreign"];

function write(place: TestHome, files: Record<string, string>): string {
  return dirname(Object.entries(files).map(([name, text]) => place.write(`project/web/${name}`, text))[0]!);
}

function runBuild(folder: string, tell: (line: string) => void, stage?: BuildStage): Promise<void> {
  return buildHere(readBuild(folder, { tell }, stage), { tell });
}

test("a single command keeps its braces", async () => {
  await using place = new TestHome();
  const folder = write(place, { "cell.toml": '[cell]\nbuild = ["touch", "{arch}"]' });
  await runBuild(folder, SILENT.tell);
  expect(readdirSync(folder)).toContain("{arch}");
});

test("the user's node_modules come back after a killed build, and after a failed one", async () => {
  await using place = new TestHome();
  const folder = write(place, {
    "cell.toml": `[cell]\nbuild = ${JSON.stringify([INSTALL])}`,
    "../package.json": '{"workspaces": ["web"]}',
    "../node_modules/unfinished": "",
    "../.cell/own-node_modules/mine": "",
  });
  const modules = (): string[] => readdirSync(join(folder, "../node_modules"));
  const build = readBuild(folder, SILENT)!;
  await buildOnce(build, SILENT);
  expect(modules()).toEqual(["mine"]);
  const failing = buildFor(build, { commands: build.perTarget, env: {} }, SILENT, () => {
    expect(modules()).toEqual(["foreign"]);
    return buildOnce(build, SILENT);
  });
  await expect(failing).rejects.toThrow("another build runs there");
  expect([modules(), readdirSync(folder)]).toEqual([["mine"], ["cell.toml"]]);
});

test.each([
  ["pip", "Pipfile.lock", "Run: pipenv lock"],
  ["pip", "uv.lock", "with `uv pip install -r uv.lock`"],
  ["uv pip", "poetry.lock", "with `python3 -m pip install -r poetry.lock`"],
])("%s is not started for %s, which it could not install", async (installer, lock, advice) => {
  await using place = new TestHome();
  const build = [[...installer.split(" "), "install", "-r", lock, "--target=vendor"]];
  const folder = dirname(place.write("shop/cell.toml", `[cell]\nbuild = ${JSON.stringify(build)}`));
  expect((await rejection(buildHere(readBuild(folder, SILENT), SILENT))).message).toContain(advice);
});

test("a failed install names the Python for which it ran", async () => {
  await using place = new TestHome();
  const build = [["false", "pip", "install", "django", "--target=vendor", "--python-version=3.11"]];
  const folder = dirname(place.write("shop/cell.toml", `[cell]\nbuild = ${JSON.stringify(build)}`));
  expect((await rejection(buildHere(readBuild(folder, SILENT), SILENT))).message).toContain("older Python than 3.11");
});

test.each([".", "src", "../other"])("pip's target cannot be %s", async (target) => {
  await using place = new TestHome();
  const settings = `[cell]\nbuild = [["pip", "install", "-t", "${target}", "{python}"]]`;
  await expect(runBuild(write(place, { "cell.toml": settings, "src/app.py": "" }), SILENT.tell))
    .rejects.toThrow("only installed packages");
});

test("the build runs in the folder, and its failure is thrown", async () => {
  await using place = new TestHome();
  const folder = write(place, { "cell.toml": '[cell]\nbuild = ["sh", "-c", "touch built; exit 3"]' });
  await expect(runBuild(folder, () => {})).rejects.toThrow("exit code 3");
  expect(existsSync(join(folder, "built"))).toBe(true);
});

test.if(process.geteuid!() === 0)("the build of another user does not run", async () => {
  await using place = new TestHome();
  const folder = write(place, { "cell.toml": '[cell]\nbuild = ["false"]' });
  for (const path of [folder, join(folder, "cell.toml")]) chownSync(path, 65534, 65534);
  expect(() => readBuild(folder, SILENT)).toThrow("does not run");
});

test("the build gets the variables that bundlers put into pages, and no others of [cell.env]", async () => {
  await using place = new TestHome();
  const folder = write(place, {
    "cell.toml": `[cell]\nbuild = ["sh", "-c", "echo $VITE_API,$NEXT_PUBLIC_ID,$SHOP_DATABASE > seen"]\n` +
      '[cell.env]\nVITE_API = "api"\nNEXT_PUBLIC_ID = "7"\nSHOP_DATABASE = "production"',
  });
  const seen = (): string => readFileSync(join(folder, "seen"), "utf8");
  await runBuild(folder, () => {});
  expect(seen()).toBe("api,7,\n");
  await runBuild(folder, () => {}, { name: "pr", shared: [], overrides: { env: { VITE_API: "staged" } } });
  expect(seen()).toBe("staged,7,\n");
});

test("no command follows a signal, even if the interrupted one succeeds and the process lives on", async () => {
  await using place = new TestHome();
  const interrupted = ["sh", "-c", ": npm ci {arch}; trap 'exit 0' HUP; kill -HUP $PPID; while :; do :; done"];
  const settings = `[cell]\nbuild = ${JSON.stringify([interrupted, ["rm", "-r", "node_modules"]])}`;
  const build = readBuild(write(place, { "cell.toml": settings, "node_modules/mine": "" }), SILENT)!;
  const signals = on(process, "SIGHUP");
  const building = buildFor(build, { commands: build.perTarget, env: {} }, SILENT, () => Promise.resolve());
  // The build raises the signal a second time.
  const [{ status }] = await Promise.allSettled([building, signals.next(), signals.next()]);
  await signals.return!();
  expect([status, existsSync(join(build.folder, "node_modules/mine"))]).toEqual(["rejected", true]);
});
