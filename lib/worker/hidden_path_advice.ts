import { dirname } from "node:path";
import { KIB } from "../base/mod.ts";
import { home } from "../host/home/mod.ts";

/** Match the errors of Node, Python, Go, Java, PHP, Ruby and shells for a path that a sandbox hides or protects. */
const UNSEEN =
  /\b(?:ENOENT|EACCES)\b|no such file|NoSuchFile|permission denied|AccessDenied|cannot find module|: not found/i;
const READ_ONLY = /\bEROFS\b|read-only file system/i;
/** Matches an absolute path that is neither a part of a URL, nor the place in a script that a shell or PHP adds. */
const PATH = /(?<=^|[\s'"`‘(=])(?<! in )(?:\/[^\s'"`’(),:/]+)+(?=\/?(?:$|[\s'"`’),]|:(?! (?:line )?\d)))/g;
/** The system's folders, in which the sandbox hides nothing that a line of cell.toml could show. */
const SHOWN = ["/usr", "/bin", "/sbin", "/lib", "/proc"];
/** Longer lines are data, such as a logged response. */
const LINE_LENGTH_MAX = 1 * KIB;

/** A path that a program could not open. */
export interface RefusedPath {
  readonly path: string;
  /** Whether the error proves that the program wanted to write. */
  readonly isWrite: boolean;
  /** The path to list in `write`: a new file needs its folder. */
  readonly writable: string;
}

/** The first path outside the cell home and the system's folders of which `text` reports that it could not be opened. */
export function refusedPathIn(text: string): RefusedPath | undefined {
  if (!UNSEEN.test(text) && !READ_ONLY.test(text)) return undefined;
  for (const line of text.split("\n").filter(({ length }) => length <= LINE_LENGTH_MAX)) {
    const isWrite = READ_ONLY.test(line);
    const path = isWrite || UNSEEN.test(line) ? line.match(PATH)?.find(mayBeHidden) : undefined;
    if (path === undefined) continue;
    // `write` refuses a folder that holds the cell home, such as the user's own. All of /etc would be bad advice.
    const folder = dirname(path);
    const isTooWide = dirname(folder) === "/" || home().startsWith(`${folder}/`);
    return { path, isWrite, writable: isTooWide || /\bmkdir\b/.test(line) ? path : folder };
  }
  return undefined;
}

/** The advice that names the line of cell.toml which opens a path. `table` is the table that takes the line. */
export function openingAdvice({ path, isWrite, writable }: RefusedPath, table: string): string {
  const write = `write = [${JSON.stringify(writable)}]`;
  const lines = isWrite ? write : `read = [${JSON.stringify(path)}], or to change files there ${write},`;
  return `The service sees only its own files. To allow ${path}, put ${lines} below ${table} in cell.toml`;
}

function mayBeHidden(path: string): boolean {
  return ![home(), ...SHOWN].some((folder) => `${path}/`.startsWith(`${folder}/`));
}
