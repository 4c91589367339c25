import { relative } from "node:path";

/** A path as messages show it: relative if it lies below the working folder. */
export function displayPath(path: string): string {
  const short = relative(process.cwd(), path);
  return short === "" || short.startsWith("..") ? path : short;
}
