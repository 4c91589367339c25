import { readServiceTable, TABLE_FORMAT } from "../deployed/mod.ts";
import { isScaling, ruleFlaw, rulesAfter, type ScalingRules } from "../../service/scaling_rules/mod.ts";
import type { StoredService } from "../state/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";

const DEPLOY_AGAIN = "Deploy the scaled services again to restore their rules.";

/** The part of a service's scaling that `state.db` has no column for. */
interface Entry {
  readonly rules: Omit<ScalingRules, "cpuTarget">;
  /** Present while `cell scale` has fixed the number: the service's `replicas` before that. */
  readonly fixedAfter?: number | undefined;
}

type Service = Pick<StoredService, "name" | "cpuTarget" | "replicas">;

/**
 * `scaling.json` of the home. Commit 5e40779 refuses a `state.db` with more tables, so only `cpu_target` stands there. A file
 * that cannot be read is told of, and its services keep their numbers until they are deployed again.
 */
export class RuleStore {
  #entries: ReadonlyMap<string, Entry>;

  constructor(private readonly path: string, log: (line: string) => void) {
    this.#entries = readServiceTable<Entry>(path, log, (all) => all.map(checked), DEPLOY_AGAIN);
  }

  rulesOf({ name, cpuTarget }: Service): ScalingRules {
    return { ...cpuTarget !== undefined && { cpuTarget }, ...this.#entries.get(name)?.rules };
  }

  /**
   * The number before `cell scale` fixed it; undefined while it is not fixed. A CPU target without an entry was stored by a
   * version that did not scale by load: the number that it ran stays fixed.
   */
  fixedAfter({ name, cpuTarget, replicas }: Service): number | undefined {
    const entry = this.#entries.get(name);
    return entry === undefined && cpuTarget !== undefined ? Math.max(1, replicas) : entry?.fixedAfter;
  }

  /** "auto": the load decides. "fixed": it would, but for `cell scale`. "manual": there is neither a target nor a timetable. */
  modeOf(service: Service): "auto" | "fixed" | "manual" {
    return modeOf(this.rulesOf(service), this.fixedAfter(service) !== undefined);
  }

  /** Durably, and says whether anything has changed. Throws RESOURCE_EXHAUSTED or FAILED_PRECONDITION. */
  set(name: string, { cpuTarget, ...rules }: ScalingRules, fixedAfter: number | undefined): boolean {
    const isEmpty = Object.keys(rules).length === 0 && cpuTarget === undefined && fixedAfter === undefined;
    const entry = isEmpty ? undefined : { rules, fixedAfter };
    if (JSON.stringify(entry) === JSON.stringify(this.#entries.get(name))) return false;
    const entries = new Map(this.#entries);
    if (entry === undefined) entries.delete(name);
    else entries.set(name, entry);
    const services = Object.fromEntries([...entries].sort(([a], [b]) => (a < b ? -1 : 1)));
    replaceFile(this.path, `${JSON.stringify({ format: TABLE_FORMAT, services }, null, 2)}\n`);
    this.#entries = entries;
    return true;
  }
}

/** See `RuleStore.modeOf`. */
export function modeOf(rules: ScalingRules, isFixed: boolean): "auto" | "fixed" | "manual" {
  if (!isScaling(rules)) return "manual";
  return isFixed ? "fixed" : "auto";
}

function checked([name, { rules, fixedAfter }]: [string, Entry]): [string, Entry] {
  const flaw = ruleFlaw(rules);
  if (flaw !== undefined) throw new Error(`${name}: ${flaw.name}: expected ${flaw.expected}`);
  return [name, { rules: rulesAfter({}, rules), fixedAfter: Number.isInteger(fixedAfter) ? fixedAfter : undefined }];
}
