import { CellError } from "../../base/mod.ts";
import { CAPSID_DEFAULTS, type CapsidSettings, capsidTable } from "./capsid_settings.ts";
import type { SandboxLevel, SandboxPlan, SandboxView } from "./sandbox_plan.ts";
import { installCommand } from "./system_programs.ts";

/** The things that decide a release's sandbox, apart from the machine. */
export interface SandboxRequest {
  /** The sandbox settings of the package; undefined if an earlier version built it without `[cell.capsid]`. */
  readonly settings: CapsidSettings | undefined;
  /** The release was installed from elsewhere, so a third party wrote its settings. */
  readonly isInstalled: boolean;
  /** The service was deployed before Cell had a sandbox, so it may rely on having none. */
  readonly predatesSandbox?: boolean | undefined;
}

/** Returns why a sandbox mechanism (bubblewrap or Landlock) does not work on this machine; undefined if it works. */
export type LevelProblem = (level: Exclude<SandboxLevel, "none">) => string | undefined;

/** The sandbox that a release gets on this machine. */
export interface ChosenSandbox {
  readonly level: SandboxLevel;
  readonly view: SandboxView;
  readonly isInstalled: boolean;
  /** The effective settings. */
  readonly settings: CapsidSettings;
  /** One warning for each requested setting that is not applied. */
  readonly warnings: readonly string[];
}

/** The advice on how to enable the sandbox for a service that was deployed before Cell had one. */
export const SANDBOX_OPT_IN =
  'Its next deploy turns the sandbox on; sandbox = "off" below [cell.capsid] in its cell.toml keeps it off';

const DOCTOR = "cell doctor says what adds it";

/**
 * Returns which files a service sees: the whole machine if it is the owner's own package without sandbox settings, or
 * else only its own.
 */
export function viewOf({ settings, isInstalled }: SandboxRequest): SandboxView {
  return settings === undefined && !isInstalled ? "machine" : "own";
}

/** Whether a service is code that the owner does not trust: it is installed, or runs in a sandbox with only its own files. */
export function isUntrusted(
  { level, view, isInstalled }: Pick<SandboxPlan, "level" | "view" | "isInstalled">,
): boolean {
  return isInstalled === true || (view === "own" && level !== "none");
}

/**
 * Chooses the sandbox's mechanism (`level`) and the files that it shows (`view`). Throws FAILED_PRECONDITION if the
 * settings require a feature that the machine lacks.
 */
export function chooseSandbox(request: SandboxRequest, problemOf: LevelProblem): ChosenSandbox {
  const { isInstalled } = request;
  const view = viewOf(request);
  if (request.predatesSandbox && view === "machine") {
    const warning = `it runs without a sandbox, because it was deployed before Cell had one. ${SANDBOX_OPT_IN}`;
    return { level: "none", view, isInstalled, settings: { ...CAPSID_DEFAULTS, sandbox: "off" }, warnings: [warning] };
  }
  const written = request.settings ?? CAPSID_DEFAULTS;
  const settings = isInstalled ? withoutOpenings(written) : written;
  const level = levelOf(settings, problemOf);
  const warnings = [...isInstalled ? ignoredOpenings(written) : [], ...shortfalls(settings, level, problemOf)];
  return { level, view, isInstalled, settings, warnings };
}

/**
 * Throws FAILED_PRECONDITION if a new release is to see only its own files, and would run without any sandbox. Only
 * Linux has one, so other systems pass.
 */
export function assertSandboxed(
  service: string,
  { level, view, isInstalled, settings }: ChosenSandbox,
  platform: string = process.platform,
): void {
  if (platform !== "linux" || level !== "none" || view !== "own" || settings.sandbox === "off") return;
  const without = isInstalled
    ? ""
    : `. To run it without one, write sandbox = "off" below ${capsidTable(service)} in cell.toml`;
  throw new CellError(
    "FAILED_PRECONDITION",
    `deploying ${service}: this machine has no working sandbox, so the service could read every file of the node's ` +
      `user. It needs bubblewrap: ${installCommand("bubblewrap")}, then \`cell restart nucleus\`. ` +
      `If that is installed, cell doctor says why it fails${without}`,
  );
}

function levelOf({ sandbox, network }: CapsidSettings, problemOf: LevelProblem): SandboxLevel {
  if (sandbox === "off") return "none";
  if (sandbox === "auto" && network !== "none") {
    return (["bubblewrap", "landlock"] as const).find((level) => problemOf(level) === undefined) ?? "none";
  }
  const level = sandbox === "landlock" ? "landlock" : "bubblewrap";
  const problem = problemOf(level);
  if (problem === undefined) return level;
  const key = sandbox === "auto" ? 'network = "none"' : `sandbox = "${sandbox}"`;
  throw new CellError("FAILED_PRECONDITION", `[cell.capsid] ${key} needs ${level}, but ${problem}. ${DOCTOR}`);
}

function shortfalls({ sandbox }: CapsidSettings, level: SandboxLevel, problemOf: LevelProblem): string[] {
  if (level !== "none" || sandbox === "off") return [];
  const why = [...new Set([problemOf("bubblewrap"), problemOf("landlock")])].join(", and ");
  return [`it runs without a sandbox, since ${why}. ${DOCTOR}`];
}

/**
 * Returns `settings` without the options that would weaken the sandbox. A third party's package may only restrict its
 * sandbox further.
 */
function withoutOpenings(settings: CapsidSettings): CapsidSettings {
  return { ...settings, sandbox: isWeaker(settings) ? "auto" : settings.sandbox, read: [], write: [] };
}

function ignoredOpenings(settings: CapsidSettings): string[] {
  const keys = [
    ...isWeaker(settings) ? [`sandbox = "${settings.sandbox}"`] : [],
    ...(["read", "write"] as const).filter((key) => settings[key].length > 0),
  ];
  return keys.map((key) => `[cell.capsid] ${key} is ignored: a service from elsewhere cannot widen its own sandbox`);
}

function isWeaker({ sandbox }: CapsidSettings): boolean {
  return sandbox === "off" || sandbox === "landlock";
}
