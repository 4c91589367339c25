import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import type { CellError } from "../../base/mod.ts";
import type { Problem } from "./problem.ts";

/**
 * Adds the reason to the type checker's error about a missing "cell:NAME". Only the checker knows which mentions of the
 * name are imports.
 */
export function explainMissing(problem: Problem, missing: ReadonlyMap<string, CellError>, offline: boolean): Problem {
  const [, name = ""] = /^Cannot find module 'cell:([^']+)'/.exec(problem.message) ?? [];
  const error = missing.get(name);
  if (error === undefined) return problem;
  return {
    ...problem,
    code: undefined,
    message: `the types of "cell:${name}" are unknown: ${error.message}`,
    hint: folderAdvice(problem, name) +
      (offline
        ? `start ${name} and check once without --offline: what it then says is written to .cell/types`
        : `${remedy(name, error)}, or check with --offline against what .cell/types has`),
  };
}

function remedy(name: string, { code }: CellError): string {
  if (name.includes("/")) return "check again when its signed release can be fetched";
  if (code === "PERMISSION_DENIED") return "admit commands in its [cell.access], or check where it runs";
  return name.includes("@") ? "check again when its cluster answers this one" : `start ${name} and check again`;
}

/** Files that lie side by side are no application, so the check does not read one's types from the other. */
function folderAdvice({ file }: Problem, name: string): string {
  if (file === undefined || !existsSync(join(dirname(file), `${name}.ts`))) return "";
  return `give each service a folder of its own, such as ${name}/${name}.ts, and run cell check above them. Or `;
}
