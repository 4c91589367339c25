/** Makes the `--target` of pip or uv behave like a virtual environment, wherever it is unpacked. */
import { existsSync, lstatSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { namesIfReadable } from "../../host/sys/mod.ts";
import { headOf, sourceFile } from "../../package/mod.ts";

const HEAD_BYTES = 4096;
/** Matches the lines that name the installer's Python. It writes the second form for a path that is long or has spaces. */
const INTERPRETER_LINES = /^#!(?:\/\S*\/(?:python|pypy)[\d.t]*\n|\/bin\/sh\n'''exec' .*\n' '''\n)/;
/** Python reads the `.pth` files only of its own folders, and not of those in PYTHONPATH. */
const SITE_CUSTOMIZE = "import os, site\nsite.addsitedir(os.path.dirname(os.path.abspath(__file__)))\n";

/** Completes an install into `target`. `python` is the program that runs the service, such as `python3`. */
export function completeEnvironment(target: string, python: string): void {
  const names = namesIfReadable(target);
  if (!names.some((name) => name.endsWith(".dist-info"))) return;
  const commands = join(target, "bin");
  mkdirSync(commands, { recursive: true });
  for (const path of namesIfReadable(commands).map((name) => join(commands, name))) {
    if (!lstatSync(path).isFile() || !INTERPRETER_LINES.test(headOf(sourceFile(path), HEAD_BYTES))) continue;
    const text = readFileSync(path, "latin1").replace(INTERPRETER_LINES, () => `#!/usr/bin/env ${python}\n`);
    writeFileSync(path, text, "latin1");
  }
  // Scripts call `python`, which Debian lacks.
  for (const alias of ["python", "python3"]) {
    if (!basename(python).startsWith(alias) || basename(python) === alias) continue;
    writeFileSync(join(commands, alias), `#!/bin/sh\nexec ${python} "$@"\n`, { mode: 0o755 });
  }
  const customize = join(target, "sitecustomize.py");
  if (names.some((name) => name.endsWith(".pth")) && !existsSync(customize)) writeFileSync(customize, SITE_CUSTOMIZE);
}
