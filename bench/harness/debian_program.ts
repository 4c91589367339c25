import { existsSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { CellError } from "../../lib/base/mod.ts";
import type { Resources } from "./resource_cleanup.ts";

/**
 * The program at `path` in a Debian package, unpacked into a temporary folder: installing a server would start it. Throws
 * UNAVAILABLE.
 */
export function unpackDebian(resources: Resources, name: string, path: string): string {
  const missing = (why: string): CellError =>
    new CellError("UNAVAILABLE", `${basename(path)} cannot be had: ${why}. Install it, or "apt-get update" may help`);
  if (Bun.which("apt-get") === null) throw missing("this system has no Debian packages");
  const folder = resources.temporaryDirectory();
  const run = (...command: string[]): void => {
    const { success, stderr } = Bun.spawnSync(command, { cwd: folder, stdin: "ignore", stdout: "ignore" });
    if (!success) throw missing(`"${command.join(" ")}" failed: ${stderr.toString().trim()}`);
  };
  run("apt-get", "-qq", "download", name);
  const file = readdirSync(folder).find((one) => one.endsWith(".deb"));
  if (file === undefined) throw missing(`apt-get has downloaded nothing into ${folder}`);
  run("dpkg-deb", "--extract", file, ".");
  if (existsSync(join(folder, path))) return join(folder, path);
  throw missing(`${file} has no ${path}`);
}
