import { afterAll, expect, test } from "bun:test";
import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { installedPrograms } from "./installed_programs.ts";

const root = realpathSync(mkdtempSync(join(tmpdir(), "cell-programs-")));
const at = (path: string): string => join(root, path);
afterAll(() => rmSync(root, { recursive: true }));

/** Writes executable files. A text that begins with "-> " is the target of a link. */
function lay(files: Record<string, string>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(at(path)), { recursive: true });
    if (text.startsWith("-> ")) symlinkSync(at(text.slice(3)), at(path));
    else writeFileSync(at(path), text, { mode: 0o755 });
  }
}

function shown(onPath: string, command: string[] = [], writable: string[] = []) {
  const found = installedPrograms({
    commands: [command],
    variables: { PATH: at(onPath), PYTHONUSERBASE: "" },
    folder: root,
    writable,
  });
  return { ...found, read: found.read.map((path) => relative(root, path)).sort() };
}

test("an installation shows its code, and not the credentials beside it", () => {
  lay({ "nvm/v22/bin/node": "", "nvm/v22/lib/npm.js": "", "nvm/v22/etc/npmrc": "", "nvm/v22/.npmrc": "" });
  expect(shown("nvm/v22/bin").read).toEqual(["nvm/v22/bin", "nvm/v22/lib"]);
});

test("a link among the user's scripts is recreated, and those scripts stay hidden unless the command starts one", () => {
  lay({ "uv/3.13/bin/python3": "", "uv/3.13/lib/os.py": "", "own/python3": "-> uv/3.13/bin/python3", "own/save": "" });
  const links = { [at("own/python3")]: at("uv/3.13/bin/python3") };
  expect(shown("own", ["python3", "save"])).toEqual({ read: ["uv/3.13/bin", "uv/3.13/lib"], links, env: {} });
  expect(shown("own", ["sh", "-c", "true && save"]).read).toContain("own/save");
});

test("the .local of another user is no installation", () => {
  lay({ "ann/.local/bin/node": "", "ann/.local/lib/a.py": "", "ann/.local/share/keyrings/login": "" });
  expect(shown("ann/.local/bin").read).toEqual(["ann/.local/bin/node"]);
});

test("a command in a venv gets the venv and the Python that it was made of", () => {
  lay({
    "base/bin/python3": "",
    "base/lib/os.py": "",
    "venv/bin/serve": `#!${at("venv/bin/python")}\n`,
    "venv/bin/python": "",
    "venv/lib/flask.py": "",
    "venv/pip.conf": "",
    "venv/pyvenv.cfg": `home = ${at("base/bin")}\n`,
  });
  expect(shown("nowhere", [at("venv/bin/serve")]).read)
    .toEqual(["base/bin", "base/lib", "venv/bin", "venv/lib", "venv/pyvenv.cfg"]);
});

test("a shim of pyenv gets the versions and the code that chooses among them", () => {
  lay({ "pyenv/shims/python": "", "pyenv/libexec/pyenv": "", "pyenv/versions/3/a": "", "pyenv/.git/config": "" });
  expect(shown("pyenv/shims").read).toEqual(["pyenv/libexec", "pyenv/shims", "pyenv/versions"]);
});

test("a version of pyenv that links elsewhere is shown, unless the service could have made the link", () => {
  lay({ "linked/shims/python3": "", "linked/versions/3.15": "-> brew/3.15", "linked/versions/old": "-> removed" });
  lay({ "brew/3.15/bin/python3": "", "brew/3.15/lib/os.py": "", "brew/3.15/pip.conf": "" });
  const ofManager = ["linked/shims", "linked/versions"];
  expect(shown("linked/shims").read).toEqual(["brew/3.15/bin", "brew/3.15/lib", ...ofManager]);
  expect(shown("linked/shims", [], [at("linked/versions")]).read).toEqual(ofManager);
});

test.each([
  ["mise", "-> mise/bin/mise"],
  ["asdf", '#!/bin/sh\nexec asdf exec "node" "$@"\n'],
])("%s is asked for the program behind its shim, which then comes first on the PATH", (manager, shim) => {
  const version = `${manager}/installs/node/22`;
  lay({
    [`${manager}/bin/${manager}`]: `#!/bin/sh\n[ "$1" = which ] && echo ${at(version)}/bin/$2\n`,
    [`${manager}/shims/node`]: shim,
    [`${version}/bin/node`]: "",
    [`${version}/lib/npm.js`]: "",
  });
  expect(shown(`${manager}/shims`)).toMatchObject({
    read: [`${version}/bin`, `${version}/lib`],
    env: { PATH: `${at(version)}/bin:${at(`${manager}/shims`)}` },
  });
});

test("a part that links out of its installation stays hidden", () => {
  lay({ "open/bin/ruby": "", "open/lib/a.rb": "", "keys/id": "", "open/share": "-> keys" });
  expect(shown("open/bin").read).toEqual(["open/bin", "open/lib"]);
});

test("a manager that the service could have written is not run", () => {
  lay({ "up/bin/asdf": `#!/bin/sh\n: >${at("ran")}\n`, "up/shims/node": '#!/bin/sh\nexec asdf exec "node"\n' });
  shown("up/shims", [], [at("up")]);
  expect(existsSync(at("ran"))).toBe(false);
  shown("up/shims");
  expect(existsSync(at("ran"))).toBe(true);
});
