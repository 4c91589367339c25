import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { create } from "tar";
import { THIRD_PARTY_FILE, thirdPartyLicenses } from "./third_party_licenses.ts";

/**
 * Packs a binary as `cell-PLATFORM.tar.xz`, with its licences, into a folder; returns the line of SHA256SUMS. Nothing of this
 * machine is in the archive: the same binary and compressor give the same bytes. XZ_OPT chooses another compression.
 */
export async function packRelease(binary: string, platform: string, folder: string): Promise<string> {
  const name = `cell-${platform}.tar.xz`;
  const cwd = mkdtempSync(join(folder, ".pack-"));
  try {
    copyFileSync(binary, join(cwd, "cell"));
    copyFileSync(join(import.meta.dir, "../LICENSE"), join(cwd, "LICENSE"));
    writeFileSync(join(cwd, THIRD_PARTY_FILE), thirdPartyLicenses());
    const files = ["cell", "LICENSE", THIRD_PARTY_FILE];
    for (const file of files) chmodSync(join(cwd, file), file === "cell" ? 0o755 : 0o644);
    await create({ cwd, file: join(cwd, "cell.tar"), portable: true, mtime: new Date(0) }, files);
    // macOS has no xz, but its tar can compress another archive.
    const command = Bun.which("xz") ? ["xz", "cell.tar"] : ["tar", "-cJf", "cell.tar.xz", "@cell.tar"];
    const { success, stderr } = Bun.spawnSync(command, { cwd, env: { XZ_OPT: "-6 -T2", ...process.env } });
    if (!success) throw new Error(`compressing ${name} takes xz (Debian: xz-utils) or the tar of macOS: ${stderr}`);
    renameSync(join(cwd, "cell.tar.xz"), join(folder, name));
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
  return `${Bun.SHA256.hash(await Bun.file(join(folder, name)).bytes(), "hex")}  ${name}`;
}

/** Adds a line to the SHA256SUMS of a folder. The lines of the folder's other archives stay. */
export function listInSums(folder: string, line: string): void {
  const path = join(folder, "SHA256SUMS");
  const lines = [...existsSync(path) ? readFileSync(path, "utf8").split("\n") : [], line];
  const byName = new Map(lines.map((line) => [line.split("  ")[1], line]));
  const names = [...byName.keys()].filter((name) => name !== undefined && existsSync(join(folder, name))).sort();
  writeFileSync(path, names.map((name) => `${byName.get(name)}\n`).join(""));
}
