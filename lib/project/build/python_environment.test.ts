import { describe, expect, test } from "bun:test";
import { chmodSync, mkdirSync, readdirSync, readFileSync, renameSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { lacksTools, PYTHON_VENV, rejection } from "../../base/testing/mod.ts";
import { findProgram, localLaunch } from "../../service/program/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { buildHere, readBuild } from "./mod.ts";
import { completeEnvironment } from "./python_environment.ts";

const VENV = "a venv";
/** A build backend without dependencies. Its wheel has a command, and a `.pth` file that the command relies on. */
const BACKEND = `import os, zipfile
def build_wheel(folder, config_settings=None, metadata_directory=None):
    name, needs = open("about").read().split(":")
    info = name + "-1.0.dist-info/"
    with zipfile.ZipFile(f"{folder}/{name}-1.0-py3-none-any.whl", "w") as z:
        z.writestr(f"inner/{name}.py", "def main(): print('it ran')")
        z.writestr(name + ".pth", "inner")
        z.writestr(info + "entry_points.txt", f"[console_scripts]\\n{name} = {name}:main")
        z.writestr(info + "METADATA", f"Metadata-Version: 2.1\\nName: {name}\\nVersion: 1.0\\n" + needs.replace("+", "Requires-Dist: "))
        z.writestr(info + "WHEEL", "Wheel-Version: 1.0\\nRoot-Is-Purelib: true\\nTag: py3-none-any\\n")
        z.writestr(info + "RECORD", "")
    return name + "-1.0-py3-none-any.whl"
`;

/** Puts a package that has only a source into the folder `index`. */
async function publishSource(place: TestHome, name: string, needs?: string): Promise<void> {
  const system = '[build-system]\nrequires = []\nbuild-backend = "make"\nbackend-path = ["."]';
  place.write(`${name}-1.0/pyproject.toml`, system);
  place.write(`${name}-1.0/make.py`, BACKEND);
  place.write(`${name}-1.0/about`, `${name}:${needs === undefined ? "" : `+${needs}`}`);
  mkdirSync(join(place.folder, "index"), { recursive: true });
  await Bun.$`tar -czf index/${name}-1.0.tar.gz ${name}-1.0`.cwd(place.folder);
}

/** Builds a project with these requirements, and returns its folder. Only an included file names the index. */
async function install(place: TestHome, requirements: string, lines: string[]): Promise<string> {
  const pip = [
    join(place.folder, VENV, "bin/python3"),
    "-m",
    "pip",
    "install",
    "--no-cache-dir",
    "-r",
    "requirements.txt",
  ];
  const build = [[...pip, "--target=vendor", "--python-version={python}"]];
  place.write("shop/sources.txt", `--no-index\r\n--find-links ${place.folder}/index\r\n`);
  place.write("shop/requirements.txt", `-r sources.txt\n${requirements}`);
  const folder = dirname(place.write("shop/cell.toml", `[cell]\nbuild = ${JSON.stringify(build)}`));
  const output = { tell: (line: string) => void lines.push(line), onOutput: (line: string) => void lines.push(line) };
  await buildHere(readBuild(folder, output), output);
  return folder;
}

describe.skipIf(lacksTools(PYTHON_VENV))("pip", () => {
  test(
    "packages without wheels install, and their commands run at another path without the installer's Python",
    async () => {
      await using place = new TestHome();
      await publishSource(place, "tool", "helper");
      await publishSource(place, "helper");
      await Bun.$`python3 -m venv ${VENV}`.cwd(place.folder);
      const refusal: string[] = [];
      await rejection(install(place, "absent==1.0", refusal));
      expect(refusal).toContain("ERROR: No matching distribution found for absent==1.0");

      const lines: string[] = [];
      const moved = join(place.folder, "moved");
      renameSync(await install(place, "tool==1.0", lines), moved);
      expect(lines.filter((line) => line.startsWith("ERROR"))).toEqual([]);
      await Bun.$`rm -r ${VENV}`.cwd(place.folder);

      using restore = new DisposableStack();
      restore.adopt(process.env["PYTHONPATH"] ?? "", (saved) => process.env["PYTHONPATH"] = saved);
      process.env["PYTHONPATH"] = ".:vendor";
      const { command, env } = localLaunch(["sh", "-c", "cd / && tool && python -c 'import helper'"], moved, moved, {});
      const { stdout, stderr } = Bun.spawnSync([...command], { env, cwd: moved });
      expect(`${stdout}${stderr}`).toBe("it ran\n");
    },
    120_000,
  );
});

test.skipIf(lacksTools("python3"))("packages come after the standard library, and in their own order", async () => {
  await using place = new TestHome();
  for (const name of ["locked", "added"]) {
    place.write(`${name}/a-1.dist-info/METADATA`, "");
    place.write(`${name}/uuid.py`, "raise SystemExit('a backport')");
    place.write(`${name}/pip.py`, `print("${name}")`);
    place.write(`${name}/sitecustomize.py`, "print('brought')");
    completeEnvironment(join(place.folder, name), "python3");
  }
  const env = { ...process.env, PYTHONPATH: ".:locked:added" };
  const { stdout, stderr } = Bun.spawnSync(["python3", "-c", "import uuid, pip"], { env, cwd: place.folder });
  expect(`${stdout}${stderr}`).toBe("brought\nlocked\n");
});

test("commands get the service's Python, and other files stay as they are", async () => {
  await using place = new TestHome();
  const target = dirname(dirname(place.write("vendor/a-1.dist-info/METADATA", "")));
  const texts = ["#!/home/ann/.venv/bin/python3.11\nrun()", "#!/bin/sh\nrun", "\x7fELF"];
  const paths = texts.map((text, index) => place.write(`vendor/bin/${index}`, text));
  completeEnvironment(target, "python3.12");
  expect(paths.map((path) => readFileSync(path, "utf8"))).toEqual([
    "#!/usr/bin/env python3.12\nrun()",
    ...texts.slice(1),
  ]);
  expect(readFileSync(join(target, "bin/python3"), "utf8")).toContain("exec python3.12");
});

test("only the commands of a completed environment are on the PATH, since others name the laptop's Python", async () => {
  await using place = new TestHome();
  const target = dirname(dirname(place.write("vendor/a-1.dist-info/METADATA", "")));
  chmodSync(place.write("vendor/bin/sh", "#!/home/ann/.venv/bin/python3\n"), 0o755);
  using restore = new DisposableStack();
  restore.adopt(process.env["PYTHONPATH"] ?? "", (saved) => process.env["PYTHONPATH"] = saved);
  process.env["PYTHONPATH"] = "vendor";
  expect(findProgram("sh", place.folder)).not.toContain("vendor");
  completeEnvironment(target, "python3");
  expect(findProgram("sh", place.folder)).toBe(join(target, "bin/sh"));
});

test("nothing is written through a link", async () => {
  await using place = new TestHome();
  const outside = place.write("outside/file", "mine");
  for (const name of ["a", "b"]) place.write(`${name}/a-1.dist-info/METADATA`, "");
  place.write("a/a.pth", "");
  place.write("a/bin/tool", "");
  symlinkSync(outside, join(place.folder, "a/bin/python"));
  symlinkSync(`${outside}-new`, join(place.folder, "a/sitecustomize.py"));
  symlinkSync(dirname(outside), join(place.folder, "b/bin"));
  for (const name of ["a", "b"]) completeEnvironment(join(place.folder, name), "python3");
  expect([readdirSync(dirname(outside)), readFileSync(outside, "utf8")]).toEqual([["file"], "mine"]);
});
