import { abridged, CellError } from "../../base/mod.ts";
import { isOffered, packageSchema } from "../../package/mod.ts";
import { compareSchemas, type Schema } from "../../schema/mod.ts";
import { storedHistory } from "../authors/mod.ts";
import { openReleasesOf, type PublicKey } from "../core/mod.ts";

const NAMED_MAX = 8;

/**
 * Throws FAILED_PRECONDITION unless a new open release fits the last one in both directions. Callers and hosts belong to
 * strangers, and each updates in its own time.
 */
export async function assertFitsOpen(
  authority: PublicKey,
  service: string,
  schema: Schema,
  warn: (line: string) => void,
): Promise<void> {
  const history = storedHistory(authority);
  const last = history && openReleasesOf(history, service).at(-1);
  if (last === undefined) return;
  if (!isOffered(last.package)) return warn(`release ${last.release} is not here, so its types are not compared`);
  const problems = misfitsOf(await packageSchema(last.package), schema);
  if (problems.length === 0) return;
  const lines = abridged(problems, NAMED_MAX).map((line) => `\n  ${line}`).join("");
  throw new CellError(
    "FAILED_PRECONDITION",
    `publishing ${service}: strangers call and run its open release ${last.release}, and the new types do not fit:${lines}\n` +
      "Add a method or an optional field instead, publish it with another --name, or withdraw the open releases first",
  );
}

/** The changes that break old callers of new hosts, or new callers of old hosts. A new method breaks neither. */
function misfitsOf(old: Schema, current: Schema): string[] {
  const breaks = (from: Schema, to: Schema) => compareSchemas(from, to).filter(({ compatible }) => !compatible);
  const shared = Object.entries(current.methods).filter(([name]) => Object.hasOwn(old.methods, name));
  const forward = breaks(old, current);
  if (forward.length > 0) return forward.map(({ path, message }) => `${path}: ${message}`);
  return breaks({ ...current, methods: Object.fromEntries(shared) }, old)
    .map(({ path }) => `${path}: hosts of the last release do not fit callers of this one`);
}
