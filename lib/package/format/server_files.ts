/** Distinguishes server-side files from files meant for browsers. */
import { readFileSync } from "node:fs";
import { basename, extname, join } from "node:path";
import { orElse } from "../../base/mod.ts";
import { platformsOf } from "./native_platform.ts";
import { hasSqliteHeader } from "./sqlite_files.ts";

/** The name of a source file in one of the usual languages. */
export const CODE_NAME: RegExp = /\.(?:[cm]?[jt]sx?|py|php|rb|go|rs|java|jar|kt|cs|exs?|pl|cgi|lua|sh)$/;
const SERVER_NAME =
  /\.(?:pem|key|p12|env|db|sql|sqlite3?)$|^(?:package\.json|requirements\.txt|Procfile|id_(?:rsa|ed25519))$/i;

/**
 * Returns the relative path of a server-side file in a folder, if any: non-browser code, a compiled program, a key or a
 * database.
 */
export function serverFileIn(folder: string): string | undefined {
  const isOfServer = (name: string): boolean =>
    SERVER_NAME.test(basename(name)) || (CODE_NAME.test(name) && !/\.m?js$/.test(name)) ||
    hasSqliteHeader(join(folder, name)) ||
    (extname(name) === "" && orElse(() => platformsOf(readFileSync(join(folder, name))).length > 0, false));
  return Iterator.from(new Bun.Glob("**").scanSync(folder)).find(isOfServer);
}
