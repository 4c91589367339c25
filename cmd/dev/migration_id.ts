import { join } from "node:path";
import { beforeReleaseOf, type ServiceSource, sourceFolder } from "../../lib/package/mod.ts";
import { MIGRATION_VARIABLE } from "../../lib/service/agent_api/mod.ts";
import { scanImports } from "../../lib/service/loader/mod.ts";

/**
 * Computes the id by which the agent of `cell dev` recognizes a changed `before_release` script (a migration). The id
 * is the hash of the last package that may have changed the migration. A migration may read any file, so the id stays
 * the same only if all changed files are modules that the service imports and the script does not.
 */
export class MigrationId {
  readonly #changed = new Set<string>();
  #id: string | undefined;

  /** The environment variable that passes the id to the agent. Empty without a `before_release` script. */
  get variables(): Record<string, string> {
    return this.#id === undefined ? {} : { [MIGRATION_VARIABLE]: this.#id };
  }

  onChanged(files: readonly string[]): void {
    for (const file of files) this.#changed.add(file);
  }

  /** Updates the id after the changes so far have been built into the package `sha256`. */
  onBuilt(source: ServiceSource, sha256: string): void {
    const script = beforeReleaseOf(source.config)?.script;
    if (script === undefined || source.kind !== "typescript" || source.config.build !== undefined) this.#id = undefined;
    else {
      const unrelated = modulesOf(source.file).difference(modulesOf(join(sourceFolder(source), script)));
      if (this.#id === undefined || !this.#changed.isSubsetOf(unrelated)) this.#id = sha256;
    }
    this.#changed.clear();
  }
}

function modulesOf(script: string): Set<string> {
  return new Set([script, ...scanImports(script).files].filter((file) => /\.[cm]?[jt]sx?$/.test(file)));
}
