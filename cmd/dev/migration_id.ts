import { join } from "node:path";
import { beforeReleaseOf, type ServiceSource } from "../../lib/project/package/mod.ts";
import { MIGRATION_VARIABLE } from "../../lib/service/agent_api/mod.ts";
import { scanImports } from "../../lib/service/loader/mod.ts";

/**
 * Identifies a service's `before_release` by the last package that may have changed it. A migration may read any file, such
 * as a folder of SQL. So the id survives only changes to modules that the entry imports and the migration's script does not.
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
      const unrelated = modulesOf(source.file).difference(modulesOf(join(source.folder, script)));
      if (this.#id === undefined || !this.#changed.isSubsetOf(unrelated)) this.#id = sha256;
    }
    this.#changed.clear();
  }
}

function modulesOf(script: string): Set<string> {
  return new Set([script, ...scanImports(script).files].filter((file) => /\.[cm]?[jt]sx?$/.test(file)));
}
