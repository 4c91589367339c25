import { lstatSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";

/** A line for each entry below `root`, sorted: "folder/ MODE", "link -> TARGET" or "file MODE xLINKS CONTENT". */
export function describeTree(root: string, folder = ""): string[] {
  return readdirSync(join(root, folder)).sort().flatMap((name) => {
    const path = join(folder, name);
    const place = join(root, folder, name);
    const stats = lstatSync(place);
    const mode = (stats.mode & 0o7777).toString(8);
    if (stats.isSymbolicLink()) return [`${path} -> ${readlinkSync(place)}`];
    if (stats.isDirectory()) return [`${path}/ ${mode}`, ...describeTree(root, path)];
    return [`${path} ${mode} x${stats.nlink} ${readFileSync(place, "utf8")}`.trimEnd()];
  });
}
