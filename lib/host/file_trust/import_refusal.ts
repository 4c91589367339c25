import { realpathSync } from "node:fs";
import { join } from "node:path";
import type { BunPlugin } from "bun";
import { CellError, orElse } from "../../base/mod.ts";

/** An untrusted file or folder from which imports are refused. */
export interface Refusal {
  readonly path: string;
  /** The reason and the remedy, as a sentence without its final period. */
  readonly reason: string;
  /** The source of a regular expression that matches the refused module paths. */
  readonly modules: string;
}

/** A pattern that matches no path. */
const NOTHING = "(?!)";

/** Returns a pattern for the paths that begin with one of `beginnings` or its symlink target, but not with `own`. */
export function beginningWith(beginnings: readonly string[], own: string): string {
  const all = [...beginnings, ...beginnings.flatMap(realPaths)].map(escaped);
  return all.length === 0 ? NOTHING : `^(?!${escaped(own)})(?:${all.join("|")})`;
}

/** Returns a pattern for the entries of `folder` with these names, and for all paths below them. */
export function within(folder: string, names: readonly string[]): string {
  return `^${escaped(join(folder, "/"))}(?:${names.map(escaped).join("|")})(?:[/?]|$)`;
}

/** Returns a Bun plugin that throws when a refused module is loaded. */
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

/** Returns the PERMISSION_DENIED error for a refused import of `what`. */
export function refusedImport(what: string, { reason }: Refusal): CellError {
  return new CellError("PERMISSION_DENIED", `importing ${what}: ${reason}`);
}

function escaped(path: string): string {
  return path.replace(/[^\w/]/g, "\\$&");
}

/** Returns the path with symlinks resolved, as the runtime sees it; an empty list if that fails. */
function realPaths(path: string): string[] {
  return orElse(() => [realpathSync(path) + (path.endsWith("/") ? "/" : "")], []);
}
