/**
 * Many PHP applications keep their data and settings beside their pages, and close those folders with `.htaccess`. PHP's
 * own server ignores that file, so a router script closes the same folders.
 */
import { lstatSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { textIfReadable } from "../../host/sys/mod.ts";
import type { OtherFile, ProjectFolder } from "../proposal/mod.ts";

/** The name of the router script. */
export const ROUTER_FILE = "cell-router.php";

const SKIPPED_NAME = /^(?:\.git|node_modules)$/;
const DENIES_ALL = /^[ \t]*(?:require[ \t]+all[ \t]+denied|deny[ \t]+from[ \t]+all)\b/im;
const GRANTS = /^[ \t]*(?:require[ \t]+all[ \t]+granted|allow[ \t]+from[ \t]+all)\b/im;
/** Matches a section whose rules apply only to some files or requests. */
const CONDITION = /^[ \t]*<(?:Files|FilesMatch|Limit|LimitExcept|If)\s/im;
const RESTRICTS = /^[ \t]*(?:deny\s|require[ \t]+(?!all[ \t]+granted)\w|Redirect\w* 40[34]|RewriteRule.*[[,]F[\],])/im;

/** The restrictions in the `.htaccess` files of a site. Paths are relative to the project. */
export interface AccessRules {
  /** The folders of which visitors get no file. */
  readonly closed: readonly string[];
  /** The files with restrictions that the router does not apply. */
  readonly ignored: readonly string[];
}

/** Reads the `.htaccess` files in and below the served folder `root`. */
export function readAccessRules(project: ProjectFolder, root: string): AccessRules {
  const files = accessFiles(project, root)
    .map((path) => ({ path, text: textIfReadable(join(project.path, path)) ?? "" }));
  const closed: string[] = [];
  const ignored: string[] = [];
  for (const { path, text } of files) {
    if (closed.some((folder) => path.startsWith(`${folder}/`))) continue;
    const folder = dirname(path);
    const hasException = files.some((inner) => inner.path.startsWith(`${folder}/`) && GRANTS.test(inner.text));
    if (folder !== root && DENIES_ALL.test(text.split(CONDITION)[0]!) && !hasException) closed.push(folder);
    else if (RESTRICTS.test(text)) ignored.push(path);
  }
  return { closed, ignored };
}

/** Lists the `.htaccess` files, each before those below it. Behind an inner link, only the topmost one is found. */
function accessFiles(project: ProjectFolder, root: string, folder: string = root): string[] {
  const file = join(folder, ".htaccess");
  const names = project.list(folder).filter((name) => !SKIPPED_NAME.test(name));
  const isLink = folder !== root && names.length > 0 && lstatSync(join(project.path, folder)).isSymbolicLink();
  const inner = isLink ? [] : names.flatMap((name) => accessFiles(project, root, join(folder, name)));
  return project.hasFile(file) ? [file, ...inner] : inner;
}

/** The router script that refuses dot names and the `closed` folders, and leaves all other requests to the server. */
export function routerScript(root: string, closed: readonly string[]): OtherFile {
  const prefixes = closed.map((folder) => `'/${relative(root, folder).replace(/['\\]/g, "\\$&")}/'`);
  return {
    path: ROUTER_FILE,
    text: `<?php
// Written by cell import. PHP's own server ignores the .htaccess files that close these folders.
foreach ([${prefixes.join(", ")}] as $cellClosedFolder) {
    // The server has decoded and resolved this path.
    if (stripos($_SERVER['SCRIPT_NAME'], $cellClosedFolder) === 0) {
        http_response_code(403);
        exit;
    }
}
// Names such as .htpasswd are private too.
if (preg_match('~/[.](?!well-known/)~', $_SERVER['SCRIPT_NAME'])) {
    http_response_code(403);
    exit;
}
return false;
`,
  };
}
