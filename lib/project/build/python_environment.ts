/** Makes the `--target` of pip or uv behave like a virtual environment, wherever it is unpacked. */
import { existsSync, lstatSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { PYTHON_ENVIRONMENT_MARK } from "../../base/mod.ts";
import { namesIfReadable, replaceFile } from "../../host/sys/mod.ts";
import { headOf, sourceFile } from "../../package/mod.ts";

const HEAD_BYTES = 4096;
const COMMAND_MODE = 0o755;
const FILE_MODE = 0o644;
/** Matches the lines that name the installer's Python. It writes the second form for a path that is long or has spaces. */
const INTERPRETER_LINES = /^#!(?:\/\S*\/(?:python|pypy)[\d.t]*\n|\/bin\/sh\n'''exec' .*\n' '''\n)/;
/**
 * Python reads the `.pth` files only of its own folders, and searches PYTHONPATH before its standard library, where an old
 * backport such as `uuid` would hide a module. So this moves the marked folders to the place of a virtual environment.
 */
const SITE_CUSTOMIZE = `def _cell_environments():
    import os, site, sys
    ours = [path for path in sys.path if os.path.exists(os.path.join(path, "${PYTHON_ENVIRONMENT_MARK}"))]
    of_system = site.getsitepackages() + [site.USER_SITE]
    last = [path for path in sys.path if path in of_system and path not in ours]
    sys.path[:] = [path for path in sys.path if path not in ours + last]
    for path in ours:
        site.addsitedir(path)
    sys.path += last
_cell_environments()
`;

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
  // A package may bring such a file too.
  const custom = join(target, "sitecustomize.py");
  const brought = lstatSync(custom, { throwIfNoEntry: false })?.isFile() ? readFileSync(custom, "utf8") : "";
  if (!brought.includes(SITE_CUSTOMIZE)) replaceFile(custom, `${brought}\n${SITE_CUSTOMIZE}`, FILE_MODE);
  replaceFile(join(target, PYTHON_ENVIRONMENT_MARK), "Cell puts this folder on the service's PATH.\n", FILE_MODE);
}

/** Removes `target` if an earlier build has made it. */
export function removeEnvironment(target: string): void {
  if (existsSync(join(target, PYTHON_ENVIRONMENT_MARK))) rmSync(target, { recursive: true });
}
