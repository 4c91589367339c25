import { lstatSync, readdirSync, readFileSync, readlinkSync } from "node:fs";

/**
 * Returns a line for each entry below a folder, with its name in Latin-1, its mode, time and contents, and the first
 * name of the same file. It shares no code with the product.
 */
export function describeTree(folder: string): string[] {
  const firstNames = new Map<bigint, string>();
  const at = (path: string): Buffer => Buffer.concat([Buffer.from(folder), Buffer.from(path, "latin1")]);
  const below = (parent: string): string[] =>
    readdirSync(at(parent), "latin1").filter((name) => !name.endsWith(".here")).sort().flatMap((name) => {
      const path = `${parent}/${name}`;
      const found = lstatSync(at(path), { bigint: true });
      const line = `${path} ${found.mode.toString(8)} ${found.mtimeNs}`;
      if (found.isDirectory()) return [line, ...below(path)];
      if (found.isSymbolicLink()) return `${line} ${readlinkSync(at(path), "latin1")}`;
      if (!firstNames.has(found.ino)) firstNames.set(found.ino, path);
      return `${line} ${Bun.hash(readFileSync(at(path)))} ${firstNames.get(found.ino)}`;
    });
  return below("");
}
