/** Decides what `cell secret import` does with each secret: facts in, one outcome for each out. */
import type { ProjectSecrets } from "../../lib/import/mod.ts";
import { isPlaceholder } from "../../lib/package/mod.ts";

/** A service of the application. */
export interface Receiver {
  /** Its name in the cluster. */
  readonly service: string;
  /** Its name in the project. */
  readonly name: string;
  /** The secrets that its `cell.toml` needs. */
  readonly needed: readonly string[];
  /** The secrets that it has. */
  readonly existing: readonly string[];
}

/** The facts about the application, and the user's options. */
export interface ImportRules {
  readonly generatedSecrets: readonly string[];
  readonly isStage: boolean;
  /** Whether a service has files or a backup. They may depend on a value that only the deploy can bring back. */
  readonly hasData?: boolean;
  readonly all: boolean;
  readonly replace: boolean;
}

/** The outcome for one secret of one service. A `generated` one is left to the deploy. */
export type PlannedSecret =
  & { readonly service: string; readonly name: string }
  & (
    | { readonly state: "set"; readonly value: string; readonly from: string }
    | { readonly state: "kept" | "generated" | "missing" }
  );

/** Returns the outcome for each secret that a service needs. */
export function planImport(
  receivers: readonly Receiver[],
  secretOf: ProjectSecrets["secretOf"],
  { generatedSecrets, isStage, hasData, all, replace }: ImportRules,
): PlannedSecret[] {
  return receivers.flatMap(({ service, name: shortName, needed, existing }) =>
    needed.map((name): PlannedSecret => {
      const found = secretOf(shortName, name);
      const taken = found && { service, name, state: "set" as const, value: found.value, from: found.from };
      const isSet = existing.includes(name);
      const isReal = found !== undefined && !isPlaceholder(found.value);
      if (!generatedSecrets.includes(name)) {
        return taken && isReal && (!isSet || replace) ? taken : { service, name, state: isSet ? "kept" : "missing" };
      }
      // A database may already depend on the value that one service has. The deploy copies that to the others.
      const isInUse = receivers.some((one) => one.needed.includes(name) && one.existing.includes(name));
      // A committed value is often an example that anybody can read, and a stage has passwords of its own.
      const isWanted = all || (isReal && found.isPrivate && !isStage && !hasData);
      const mayChange = isInUse ? all && replace : isWanted;
      return taken && mayChange ? taken : { service, name, state: isInUse ? "kept" : "generated" };
    })
  );
}
