/** A service from the registry is installed once, under its plain name. So production and all stages use the same one. */
import { CellError, nameList, plainName, type Stage } from "../../base/mod.ts";

type Named = { readonly name: string };

/** Throws FAILED_PRECONDITION if a dependency of `service` cannot be called from the stage. */
export function assertShared(service: string | undefined, dependencies: readonly string[], stage: Stage): void {
  const own = service && plainName(service, stage.name);
  const unshared = dependencies.filter((name) => name !== own && !stage.shared.includes(name));
  if (unshared.length === 0) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `the stage ${stage.name} cannot call ${nameList(unshared)}: only production has services from the registry. ` +
      `To share them, list them in the application's cell.toml: [app] shared = ${JSON.stringify(unshared)}`,
  );
}

/** Throws FAILED_PRECONDITION if an installation for a stage would change a service that is already on the node. */
export function assertKeepsProduction(requests: readonly Named[], present: readonly Named[], stage: string): void {
  const changed = new Set(requests.map(({ name }) => name)).intersection(new Set(present.map(({ name }) => name)));
  if (changed.size === 0) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `the stage ${stage} needs another release of ${nameList([...changed])} than production runs, and a stage ` +
      "does not change production. Use production's cell.lock, or first upgrade production: cell registry install",
  );
}
