/** Finds packed files that a checkout of git has left unusable. Such a release starts, and fails only at the file. */
import { relative } from "node:path";
import { abbreviatedList, KIB } from "../base/mod.ts";
import { isInstalled } from "./bundler/mod.ts";
import { PROJECT_FOLDER } from "./format/mod.ts";
import type { PackedCode } from "./unbundled/mod.ts";
import { headOf } from "./store/mod.ts";

/** How much of each file is searched. A pointer of Git LFS is shorter. */
const HEAD_BYTES = 1 * KIB;
const LFS_POINTER = /^version https:\/\/git-lfs\.github\.com\/spec\/v1\r?\n/;
const SHELL_SHEBANG = /^#!.*[/ ](?:ba|da|z)?sh\b/;

/** Returns one warning for the pointers of Git LFS in a package, and one for its shell scripts with CRLF. */
export function checkoutWarnings({ files, tree }: Pick<PackedCode, "files" | "tree">): string[] {
  const pointers: string[] = [];
  const scripts: string[] = [];
  for (const [name, content] of files) {
    if (isInstalled(name)) continue;
    const head = headOf(content, HEAD_BYTES);
    const isScript = name.endsWith(".sh") || SHELL_SHEBANG.test(head);
    const list = LFS_POINTER.test(head) ? pointers : isScript && /^.*\r\n/.test(head) ? scripts : undefined;
    list?.push(tree === undefined ? name : relative(tree.folder ?? PROJECT_FOLDER, name));
  }
  return [
    pointers.length > 0 &&
    `Git LFS has left only pointers in place of ${abbreviatedList(pointers.sort())}. Run: git lfs pull`,
    scripts.length > 0 &&
    `a shell cannot read the Windows line ends (CRLF) of ${abbreviatedList(scripts.sort())}. Save with LF`,
  ].filter((line) => line !== false);
}
