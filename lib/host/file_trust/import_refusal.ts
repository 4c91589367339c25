import { realpathSync } from "node:fs";
import { join } from "node:path";
import type { BunPlugin } from "bun";
import { CellError, orElse } from "../../base/mod.ts";

/** A file or folder from which nothing is imported. */
export interface Refusal {
  readonly path: string;
  /** Why, and what to do: a sentence without its end. */
  readonly reason: string;
  /** Which paths of modules it is about: the text of a regular expression. */
  readonly modules: string;
}

/** For no path at all. */
const NOTHING = "(?!)";

/** The paths that begin with one of these, or with where these lead, but not with `own`. */
export function beginningWith(beginnings: readonly string[], own: string): string {
  const all = [...beginnings, ...beginnings.flatMap(realPaths)].map(escaped);
  return all.length === 0 ? NOTHING : `^(?!${escaped(own)})(?:${all.join("|")})`;
}

/** The paths of what a folder has under these names, and of what is in it. */
export function within(folder: string, names: readonly string[]): string {
  return `^${escaped(join(folder, "/"))}(?:${names.map(escaped).join("|")})(?:[/?]|$)`;
}

/** Fails where a module is loaded that one of the refusals is about. */
export function pluginFor(refusals: readonly Refusal[]): BunPlugin {
  return {
    name: "cell: code of others",
    setup(build) {
      for (const refusal of refusals) {
        build.onLoad({ filter: new RegExp(refusal.modules) }, ({ path }) => {
          throw refusedImport(path, refusal);
        });
      }
    },
  };
}

/** The error for an import of `what`. */
export function refusedImport(what: string, { reason }: Refusal): CellError {
  return new CellError("PERMISSION_DENIED", `importing ${what}: ${reason}`);
}

function escaped(path: string): string {
  return path.replace(/[^\w/]/g, "\\$&");
}

/** Where the runtime finds a path that leads over links. */
function realPaths(path: string): string[] {
  return orElse(() => [realpathSync(path) + (path.endsWith("/") ? "/" : "")], []);
}
