import { CellError } from "../../base/mod.ts";
import type { Build } from "../../project/build/mod.ts";

/** Builds with the same key run their first commands only once. */
export function buildKey({ folder, once, perTarget }: Build): string {
  return JSON.stringify([folder, once, perTarget]);
}

/** Gives a build the variables of all builds that share its run. Throws INVALID_ARGUMENT if two disagree. */
export function withSharedVariables(build: Build, all: readonly (Build | undefined)[]): Build {
  const entries = all.flatMap((other) =>
    other !== undefined && buildKey(other) === buildKey(build) ? Object.entries(other.variables) : []
  );
  const variables = Object.fromEntries(entries);
  const conflict = entries.find(([name, value]) => variables[name] !== value);
  if (conflict === undefined) return { ...build, variables };
  throw new CellError(
    "INVALID_ARGUMENT",
    `[cell] build in ${build.folder}: its services share one run, but give ${conflict[0]} different values`,
  );
}
