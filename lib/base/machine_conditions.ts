/**
 * What a package needs of a machine travels as conditions, and what a machine has as labels. So placement needs no other rule,
 * and nodes of an earlier release compute the same places. The keys begin with "_", which no key of a user does.
 */
import { type Labels, unmetCondition } from "./node_labels.ts";

const PROGRAMS = "_programs";
const PLATFORM = "_platform";
const BEFORE_RELEASE = "_before";
const DATA = "_data";
const CRON = "_cron";
const STAGE = "_stage";
const SPECIES = "_species";
const LACKS = "_lacks/";
/** Every node meets it. */
const ONE_PER_NODE = "_replicas!=many";
/** The names that fit into a condition and a label. */
const PROGRAM_PATTERN = /^[\w./+@-]{1,100}$/;

/** The condition of a package with `before_release`. */
export const BEFORE_RELEASE_CONDITION: string = `${BEFORE_RELEASE}=1`;

/** The condition of a package with `[cell.data]`. */
export const COPIES_CONDITION: string = `${DATA}=1`;

/** The condition of a package with a schedule. */
export const CRON_CONDITION: string = `${CRON}=1`;

/** The condition of a package of a stage. */
export const STAGE_CONDITION: string = `${STAGE}=1`;

/** The condition of a service with old species or a canary. */
export const SPECIES_CONDITION: string = `${SPECIES}=1`;

/** Why a service with `[cell.data]` cannot be deployed in another way. */
export const COPIES_TEXT: string =
  "a service with [cell.data] has one instance, which the cluster keeps as exactly-one";

/** Why a service has no second instance on a node, and what to do. */
export const ONE_PER_NODE_TEXT: string =
  "a service with [cell.tcp], or with {data} in its command, has one instance on a node, " +
  "because two would share the data folder. If they can, write max_replicas below [cell.biology] in cell.toml";

/** What a package with `command`, `uses`, `[cell.http]` or `[cell.tcp]` needs. */
export interface MachineNeeds {
  /** Of a packed binary, such as "linux-x64". */
  readonly platform?: string | undefined;
  /** A program that the machine has to have. */
  readonly program?: string | undefined;
  readonly isOnePerNode?: boolean | undefined;
}

/** The conditions for these needs. */
export function machineConditions({ platform, program = "", isOnePerNode }: MachineNeeds): string[] {
  return [
    `${PROGRAMS}=1`,
    ...platform === undefined ? [] : [`${PLATFORM}=${platform}`],
    ...PROGRAM_PATTERN.test(program) ? [`${LACKS}${program}!=1`] : [],
    ...isOnePerNode ? [ONE_PER_NODE] : [],
  ];
}

/** The labels of a machine that lacks these programs, the most important first. */
export function machineLabels(platform: string, lacking: readonly string[]): Labels {
  return {
    [PROGRAMS]: "1",
    [PLATFORM]: platform,
    ...platform.startsWith("linux-") && { [DATA]: "1" },
    [BEFORE_RELEASE]: "1",
    [CRON]: "1",
    [STAGE]: "1",
    [SPECIES]: "1",
    ...Object.fromEntries(lacking.map((name) => [LACKS + name, "1"])),
  };
}

/** Whether a condition or a label's key is one of these, and not a user's. */
export function isMachineTerm(text: string): boolean {
  return text.startsWith("_");
}

/** The programs that conditions need. */
export function programsIn(conditions: readonly string[]): string[] {
  return conditions.filter((one) => one.startsWith(LACKS)).map((one) => one.slice(LACKS.length, -"!=1".length));
}

/** Whether conditions allow only one replica on a node. */
export function isOnePerNode(conditions: readonly string[]): boolean {
  return conditions.includes(ONE_PER_NODE);
}

/** Whether conditions are those of a service whose data is copied. */
export function hasCopies(conditions: readonly string[]): boolean {
  return conditions.includes(COPIES_CONDITION);
}

/** Why a node does not meet conditions, in words that follow its name; undefined if it does. */
export function unmetText(conditions: readonly string[], labels: Labels): string | undefined {
  const unmet = unmetCondition(conditions, labels);
  if (unmet === undefined) return undefined;
  if (unmet.startsWith(PROGRAMS)) return "runs a cell that is too old for programs, HTTP and TCP";
  if (unmet === BEFORE_RELEASE_CONDITION) return "runs a cell that is too old for before_release";
  if (unmet === CRON_CONDITION) return "runs a cell that is too old for schedules";
  if (unmet === STAGE_CONDITION) return "runs a cell that is too old for stages";
  if (unmet === SPECIES_CONDITION) return "runs a cell that is too old for --parallel and --canary";
  if (unmet === COPIES_CONDITION) {
    const isLinux = labels[PLATFORM]?.startsWith("linux-") ?? true;
    return isLinux
      ? "runs a cell that is too old for [cell.data]"
      : `is ${labels[PLATFORM]}, and [cell.data] needs Linux`;
  }
  if (unmet.startsWith(PLATFORM)) return `is ${labels[PLATFORM]}, and the program is for ${unmet.split("=")[1]}`;
  if (unmet.startsWith("arch=") && labels["arch"]) return `does not meet ${unmet}: it has arch=${labels["arch"]}`;
  return unmet.startsWith(LACKS) ? `lacks the program ${programsIn([unmet])[0]}` : `does not meet ${unmet}`;
}
