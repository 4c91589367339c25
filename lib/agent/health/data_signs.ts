/** Tells a program's data from the other files that it writes, by their paths in the container and their times. */
import { posix } from "node:path";

/** The folders whose files nobody expects to last, wherever they lie. */
const NOISE_FOLDER =
  /^(?:\.?(?:te?mp|logs?|run|locks?|pids|sessions?)|.*[._-]te?mp|.*caches?_*|node_modules|(?:site|dist)-packages|\.npm)$/i;
/** The folders of package managers, which entrypoints run at each start. */
const PACKAGE_FOLDER = /^\/var\/lib\/(?:apt|dpkg|rpm|dnf|apk)$/;
/** The folders of the system. A program may keep a database in them, and all else there is its installation. */
const SYSTEM_PATH = /^\/(?:etc|s?bin|lib\w*|usr\/(?:local\/)?(?:s?bin|lib\w*|etc|include))\//;
const NOISE_FILE = /(?:\.(?:pid|lock|log(?:\.\d+)?|te?mp|sock|py[co]|cache)|(?:^|[._])history|^\.dockerenv)$/i;
const DATABASE_FILE = /(?:\.(?:db3?|sqlite3?|duckdb|rdb|aof|mdb|ibd|bolt|ldb|sst|wt)(?:-wal)?|^PG_VERSION)$/i;
const DATA_FOLDER = /^\.?(?:data|db|databases?|uploads?|media|attachments|storage)$/i;
/** Entrypoints generate settings, scripts and pages at each start. */
const GENERATED_FILE = /\.(?:conf|cfg|cnf|ini|env|ya?ml|toml|json|xml|properties|sh|php|[cm]?js|css|html)$/i;

/** A file that a container has written. */
export interface WrittenFile {
  /** The absolute path in the container. */
  readonly path: string;
  /** Whether it was last changed after the program had become ready. */
  readonly isLate: boolean;
  /** Reads the file's start, and tells whether it is a database of SQLite. */
  isSqlite(): Promise<boolean>;
}

/** Whether a folder, by its absolute path in the container, can be skipped with all that lies in it. */
export function isNoiseFolder(path: string): boolean {
  return NOISE_FOLDER.test(posix.basename(path)) || PACKAGE_FOLDER.test(path);
}

/** Whether a file outside of the noise folders is data. */
export async function isData({ path, isLate, isSqlite }: WrittenFile): Promise<boolean> {
  const name = posix.basename(path);
  if (NOISE_FILE.test(name)) return false;
  if (DATABASE_FILE.test(name)) return true;
  if (SYSTEM_PATH.test(path)) return false;
  if (isLate) return true;
  return !GENERATED_FILE.test(name) && (namedDataFolder(path) !== undefined || await isSqlite());
}

/** The folder that a volume for this file should have. */
export function dataFolderOf(path: string): string {
  return namedDataFolder(path) ?? posix.dirname(path);
}

/** Whether a folder is meant for data, by its name or its place. */
export function isDataFolder(path: string): boolean {
  return DATA_FOLDER.test(posix.basename(path)) || path.startsWith("/var/lib/");
}

function namedDataFolder(path: string): string | undefined {
  const names = posix.dirname(path).split("/");
  const index = names.findIndex((name) => DATA_FOLDER.test(name));
  return index === -1 ? undefined : names.slice(0, index + 1).join("/");
}
