import { deflateSync } from "node:zlib";
import type { PromiseFsClient } from "isomorphic-git";
import { objectHead, type ObjectReader } from "./pack_entry.ts";

const OBJECT_FILE = /\/objects\/([0-9a-f]{2})\/([0-9a-f]{38})$/;

/**
 * Returns a minimal in-memory file system for a bare repository of isomorphic-git. Each of `objects` appears as a file.
 */
export function memoryFileSystem(objects: ObjectReader): PromiseFsClient {
  const files = new Map<string, Buffer>();
  /** The names in each folder. */
  const folders = new Map<string, Set<string>>();
  const missing = (path: string): Error => Object.assign(new Error(`no file ${path}`), { code: "ENOENT" });
  const stat = async (path: string) => {
    if (!files.has(path) && !folders.has(path)) throw missing(path);
    return { isFile: () => files.has(path), isDirectory: () => folders.has(path), isSymbolicLink: () => false };
  };
  const noLinks = async (path: string): Promise<never> => {
    throw missing(path);
  };
  const promises = {
    async readFile(path: string, options?: string | { encoding?: string }): Promise<Buffer | string> {
      const bytes = files.get(path) ?? objectFile(objects, path);
      if (bytes === undefined) throw missing(path);
      return (typeof options === "string" ? options : options?.encoding) === undefined ? bytes : bytes.toString();
    },
    async writeFile(path: string, content: Uint8Array | string): Promise<void> {
      files.set(path, Buffer.isBuffer(content) ? content : Buffer.from(content));
      for (let rest = path; rest !== ""; rest = rest.slice(0, rest.lastIndexOf("/"))) {
        const [folder, name] = split(rest);
        folders.set(folder, (folders.get(folder) ?? new Set<string>()).add(name));
      }
    },
    async unlink(path: string): Promise<void> {
      const [folder, name] = split(path);
      files.delete(path);
      folders.get(folder)?.delete(name);
    },
    readdir: async (path: string): Promise<string[]> => [...folders.get(path) ?? []],
    // A folder exists as soon as a file is written into it.
    mkdir: async (): Promise<void> => {},
    rmdir: async (): Promise<void> => {},
    stat,
    lstat: stat,
    readlink: noLinks,
    symlink: noLinks,
  };
  return { promises };
}

function objectFile(objects: ObjectReader, path: string): Buffer | undefined {
  const [, first, rest] = OBJECT_FILE.exec(path) ?? [];
  const object = first === undefined ? undefined : objects(first + rest);
  return object && deflateSync(Buffer.concat([objectHead(object), object.content]), { level: 0 });
}

function split(path: string): [folder: string, name: string] {
  const slash = path.lastIndexOf("/");
  return [path.slice(0, slash), path.slice(slash + 1)];
}
