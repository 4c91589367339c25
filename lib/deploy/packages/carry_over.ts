import type { KeepRequest } from "../../service/agent_api/mod.ts";

/** The circumstances of a deploy that can reset a setting. */
export interface Circumstances {
  /** The source has a cell.toml. */
  readonly hasConfig?: boolean | undefined;
  /** The whole application is deployed, so its folder alone determines the setting. */
  readonly isInApp?: boolean | undefined;
}

interface Rule {
  readonly resetIf: readonly (keyof Circumstances)[];
  /** The value that resets the setting. An agent keeps any setting that a request omits. */
  readonly to?: unknown;
}

/**
 * The rule for a setting that neither the options nor cell.toml give: it keeps its value, unless a circumstance
 * resets it. All settings without a row belong to the package, and never carry over.
 */
const CARRY_OVER = {
  replicas: { resetIf: [] },
  minReplicas: { resetIf: [] },
  maxReplicas: { resetIf: [] },
  idleMs: { resetIf: [] },
  cpuTarget: { resetIf: [] },
  keep: { resetIf: [] },
  replaceAfterMs: { resetIf: [] },
  scaling: { resetIf: ["hasConfig"], to: {} },
  spread: { resetIf: ["isInApp"], to: "node" },
  where: { resetIf: ["isInApp"], to: [] },
  /** `[cell.access]` and `[cell.capsid]`. They are in the package, so the build copies them. */
  guards: { resetIf: ["hasConfig", "isInApp"] },
} as const satisfies Record<string, Rule>;

type Setting = keyof typeof CARRY_OVER;

/** Whether a setting that the deploy does not give keeps its value. */
export function carriesOver(setting: Setting, circumstances: Circumstances): boolean {
  return !CARRY_OVER[setting].resetIf.some((one) => circumstances[one]);
}

/** Returns the fields of a request for these settings. An undefined one is left out or reset, as the table says. */
export function requestFields<Name extends Setting & keyof KeepRequest>(
  given: { [One in Name]: KeepRequest[One] | undefined },
  circumstances: Circumstances,
): Partial<Pick<KeepRequest, Name>> {
  const fields = (Object.keys(given) as Name[]).flatMap((name) => {
    const { to }: Rule = CARRY_OVER[name];
    if (given[name] !== undefined) return [[name, given[name]]];
    return carriesOver(name, circumstances) ? [] : [[name, to]];
  });
  return Object.fromEntries(fields);
}
