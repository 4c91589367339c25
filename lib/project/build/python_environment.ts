/** Makes the `--target` of pip or uv behave like a virtual environment, wherever it is unpacked. */
import { lstatSync, mkdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { PYTHON_ENVIRONMENT_MARK } from "../../base/mod.ts";
import { namesIfReadable, replaceFile } from "../../host/sys/mod.ts";
import { headOf, sourceFile } from "../../package/mod.ts";

const HEAD_BYTES = 4096;
const COMMAND_MODE = 0o755;
const FILE_MODE = 0o644;
/** Matches the lines that name the installer's Python. It writes the second form for a path that is long or has spaces. */
const INTERPRETER_LINES = /^#!(?:\/\S*\/(?:python|pypy)[\d.t]*\n|\/bin\/sh\n'''exec' .*\n' '''\n)/;
/** Python reads the `.pth` files only of its own folders, and not of those in PYTHONPATH. */
const SITE_CUSTOMIZE = "import os, site\nsite.addsitedir(os.path.dirname(os.path.abspath(__file__)))\n";

/** Completes an install into `target`. `python` is the program that runs the service, such as `python3`. */
export function completeEnvironment(target: string, python: string): void {
  const names = namesIfReadable(target);
  if (!names.some((name) => name.endsWith(".dist-info"))) return;
  const commands = join(target, "bin");
  // A link of the project or of a package may lead to any file of the user.
  if ([target, commands].some((path) => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink())) return;
  mkdirSync(commands, { recursive: true });
  for (const path of namesIfReadable(commands).map((name) => join(commands, name))) {
    if (!lstatSync(path).isFile() || !INTERPRETER_LINES.test(headOf(sourceFile(path), HEAD_BYTES))) continue;
    const text = readFileSync(path, "latin1").replace(INTERPRETER_LINES, () => `#!/usr/bin/env ${python}\n`);
    replaceFile(path, Buffer.from(text, "latin1"), COMMAND_MODE);
  }
  // Scripts call `python`, which Debian lacks.
  for (const alias of ["python", "python3"]) {
    if (!basename(python).startsWith(alias) || basename(python) === alias) continue;
    replaceFile(join(commands, alias), `#!/bin/sh\nexec ${python} "$@"\n`, COMMAND_MODE);
  }
  if (names.some((name) => name.endsWith(".pth")) && !names.includes("sitecustomize.py")) {
    replaceFile(join(target, "sitecustomize.py"), SITE_CUSTOMIZE, FILE_MODE);
  }
  replaceFile(join(target, PYTHON_ENVIRONMENT_MARK), "Cell puts this folder on the service's PATH.\n", FILE_MODE);
}
