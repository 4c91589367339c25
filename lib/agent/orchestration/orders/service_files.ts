import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { orElse, succeeds } from "../../../base/mod.ts";
import { home, readJson, writeJson } from "../../../host/home/mod.ts";
import { inTurns, packageManifest, releaseSettings } from "../../../package/mod.ts";
import { type DataRules, DataSearch } from "./data_search.ts";
import { DataWatch } from "./data_watch.ts";

const NO_RULES: DataRules = { disposable: [], seeds: {} };
const RULES_VERSION = 1;

/** Says which services have data in this node's `data/`, whether they are deployed here or not. */
export class ServiceFiles {
  readonly #watches = new Map<string, { readonly sha256: string | undefined; readonly watch: DataWatch }>();

  /** `packageOf` returns the package that a service runs here. `onChange` is called when `hasData` changes. */
  constructor(
    private readonly packageOf: (service: string) => string | undefined,
    private readonly onChange: (service: string) => void,
  ) {}

  /** Answers without a long search. Undefined while the first search of a large folder is under way. */
  hasData(service: string): boolean | undefined {
    const watch = this.#watchOf(service);
    watch.look();
    if (this.#watches.get(service)?.sha256 === undefined && watch.isReplaceable) this.#watches.delete(service);
    return watch.file === undefined ? undefined : watch.file !== null;
  }

  /**
   * Searches the whole folder, and returns the path of a data file in it, or null. The path is empty if the folder cannot
   * be read. `disposable` are the patterns of a release that is about to replace the present one.
   */
  async find(service: string, disposable: readonly string[] = []): Promise<string | null> {
    if (!this.#watches.has(service) && this.hasData(service) === false) return null;
    const watch = this.#watchOf(service);
    await watch.search();
    if (!watch.file || disposable.length === 0) return watch.file ?? null;
    return await inTurns(new DataSearch(service, { ...watch.rules, disposable }).steps([""]));
  }

  #watchOf(service: string): DataWatch {
    const sha256 = this.packageOf(service);
    const before = this.#watches.get(service);
    if (before !== undefined && before.sha256 === sha256) return before.watch;
    before?.watch.close();
    const onChange = sha256 === undefined ? undefined : () => this.onChange(service);
    const watch = new DataWatch(service, rulesOf(service, sha256), before?.watch.file, onChange);
    this.#watches.set(service, { sha256, watch });
    return watch;
  }
}

/**
 * Returns the rules of a package, and stores them. Without a readable package it returns the stored ones: the cache
 * that a service has left on this node would otherwise count as data, and tie the service to the node.
 */
function rulesOf(service: string, sha256: string | undefined): DataRules {
  const path = join(home(), "disposable", service);
  const stored = readJson(
    path,
    ({ disposable, seeds }: DataRules) => ({ disposable: [...disposable], seeds: { ...seeds } }),
  );
  const manifest = sha256 === undefined ? undefined : orElse(() => packageManifest(sha256), undefined);
  if (manifest === undefined) return stored ?? NO_RULES;
  const copied = Object.entries(manifest.tree?.writable ?? {}).filter(([, seed]) => seed);
  const seeds = Object.fromEntries(copied.map(([name, seed]) => [name, manifest.files[seed!]!]));
  const rules = { disposable: releaseSettings(manifest).disposable, seeds };
  if (Bun.deepEquals(rules, stored ?? NO_RULES)) return rules;
  // A full disk must not keep the node from reporting its services.
  succeeds(() => {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeJson(path, { version: RULES_VERSION, ...rules });
  });
  return rules;
}
