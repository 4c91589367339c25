/**
 * In the user namespace of a normal user, root's files appear as those of `nobody`. ssh refuses a file that its settings include
 * unless it belongs to root or the user. So a sandbox gets copies of such files, which belong to the user.
 */
import { readFileSync, realpathSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { orElse } from "../../base/mod.ts";

const SYSTEM_SETTINGS = "/etc/ssh/ssh_config";
/** The maximum number of copies. Each costs a mount, and an open file during the start. */
const FILES_MAX = 64;
const OTHERS_MAY_WRITE = 0o022;
const INCLUDE = /^[ \t]*include(?:[ \t]*=|[ \t])(.*)$/gim;
const WORD = /"([^"]*)"|#.*|(\S+)/g;

/** Returns the contents of the root-owned files among `starts` and their includes (ssh_config(5)), by real path. */
export function sshSettingsOfRoot(
  starts: readonly string[] = [SYSTEM_SETTINGS, join(homedir(), ".ssh", "config")],
): Map<string, Uint8Array> {
  const seen = new Set<string>();
  const found = new Map<string, Uint8Array>();
  const visit = (path: string, base: string): void => {
    const file = orElse(() => readSettings(path), undefined);
    if (file === undefined || seen.has(file.real) || seen.size >= FILES_MAX) return;
    seen.add(file.real);
    // ssh does not check the owner of the main system file, so that needs no copy.
    if (file.isOfRoot && path !== SYSTEM_SETTINGS) found.set(file.real, file.content);
    for (const included of includedBy(file.content.toString(), base)) visit(included, base);
  };
  for (const start of starts) visit(start, dirname(start));
  return found;
}

/** Reads an ssh config file. `isOfRoot` is false for a file that ssh would also refuse outside the sandbox. */
function readSettings(path: string): { real: string; isOfRoot: boolean; content: Buffer } | undefined {
  const stats = statSync(path);
  if (!stats.isFile()) return undefined;
  const isOfRoot = stats.uid === 0 && (stats.mode & OTHERS_MAY_WRITE) === 0;
  return { real: realpathSync(path), isOfRoot, content: readFileSync(path) };
}

function includedBy(text: string, base: string): string[] {
  return [...text.matchAll(INCLUDE)]
    .flatMap(([, words = ""]) => [...words.matchAll(WORD)].flatMap(([, quoted, plain]) => quoted ?? plain ?? []))
    .map((pattern) => resolve(base, pattern.replace(/^~(?=\/)/, homedir())))
    .flatMap((pattern) => /[*?[]/.test(pattern) ? pathsMatching(pattern) : [pattern]);
}

function pathsMatching(pattern: string): string[] {
  return orElse(() => [...new Bun.Glob(pattern).scanSync({ cwd: "/", onlyFiles: false, followSymlinks: true })], []);
}
