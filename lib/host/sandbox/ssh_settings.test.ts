import { expect, test } from "bun:test";
import { chmodSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { sshSettingsOfRoot } from "./ssh_settings.ts";

let folder: string;
eachInFolder((made) => void (folder = realpathSync(made)));

function write(name: string, text = "", mode = 0o644): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  chmodSync(path, mode);
  return path;
}

test.skipIf(process.geteuid?.() !== 0)("root's included files are found behind patterns, links and other files", () => {
  const start = write("config", `# Include unused\n  include ${folder}/config.d/*.conf missing # unused\n`);
  write("config.d/1.conf", 'Match final all\n\tInclude="a policy" config\n');
  symlinkSync(write("lib/proxy.conf"), join(folder, "config.d/2.conf"));
  write("config.d/3.conf", "", 0o666);
  for (const name of ["a policy", "unused", "config.d/4.off"]) write(name);
  const found = [...sshSettingsOfRoot([start]).keys()].map((path) => relative(folder, path));
  expect(found.sort()).toEqual(["a policy", "config", "config.d/1.conf", "lib/proxy.conf"]);
});
