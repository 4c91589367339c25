import type { PromiseFsClient } from "isomorphic-git";

/** As much of a file system as isomorphic-git needs for a bare repository. `check` may refuse a file by throwing. */
export function memoryDisk(check: (path: string, bytes: Buffer) => void): PromiseFsClient {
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
      const bytes = files.get(path);
      if (bytes === undefined) throw missing(path);
      return (typeof options === "string" ? options : options?.encoding) === undefined ? bytes : bytes.toString();
    },
    async writeFile(path: string, content: Uint8Array | string): Promise<void> {
      const bytes = Buffer.isBuffer(content) ? content : Buffer.from(content);
      check(path, bytes);
      files.set(path, bytes);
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

function split(path: string): [folder: string, name: string] {
  const slash = path.lastIndexOf("/");
  return [path.slice(0, slash), path.slice(slash + 1)];
}
