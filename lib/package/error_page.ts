/** `[cell.http] error_page` has a fixed name in every kind of package, so that an agent finds it without the code. */
import { readFileSync, realpathSync, statSync } from "node:fs";
import { join, relative } from "node:path";
import { CellError, KIB, orElse } from "../base/mod.ts";
import { ERROR_PAGE_BYTES_MAX } from "../service/proxy_protocol/mod.ts";
import { programSettings } from "./config/mod.ts";
import { type ServiceIdentity, sourceFolder } from "./find_source_entry.ts";
import type { PackedCode } from "./unbundled/mod.ts";

/** The page's name in a package. */
export const ERROR_PAGE_FILE = "error_page.html";

type Source = Pick<ServiceIdentity, "folder" | "config">;

/** Adds a service's error page, if it has one. Throws like `findErrorPage`. */
export function withErrorPage(code: PackedCode, source: Source): PackedCode {
  const path = findErrorPage(source);
  return path === undefined ? code : { ...code, files: new Map(code.files).set(ERROR_PAGE_FILE, readFileSync(path)) };
}

/** Returns the page's path, which may also lie in the static folder. Throws INVALID_ARGUMENT if it is unusable. */
export function findErrorPage(source: Source): string | undefined {
  const { errorPage, static: served = "." } = programSettings(source.config).http ?? {};
  if (errorPage === undefined) return undefined;
  const refused = (why: string): CellError => new CellError("INVALID_ARGUMENT", `[cell.http] error_page: ${why}`);
  const folder = realpathSync(sourceFolder(source));
  const path = [join(folder, errorPage), join(folder, served, errorPage)]
    .find((one) => orElse(() => statSync(one).isFile(), false));
  if (path === undefined) throw refused(`there is no file ${join(folder, errorPage)}`);
  if (relative(folder, realpathSync(path)).startsWith("../")) throw refused(`the link ${path} leads out of ${folder}`);
  if (statSync(path).size > ERROR_PAGE_BYTES_MAX) {
    throw refused(`${path} is larger than ${ERROR_PAGE_BYTES_MAX / KIB} KiB`);
  }
  return path;
}
