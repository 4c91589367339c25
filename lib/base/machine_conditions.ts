/**
 * A package's requirements are encoded as placement conditions, and a machine's capabilities as labels. So placement
 * needs no extra rule, and nodes of an earlier release compute the same placement. The keys begin with "_", which
 * users' keys cannot.
 */
import { isPin, type PinnedNode, pinnedNodesIn } from "./pinned_nodes.ts";
import { orElse } from "./tolerate_errors.ts";
import { type Labels, unmetCondition } from "./node_labels.ts";
import { LEASE_MS, LEASE_MS_MIN } from "./lease_timing.ts";
import { conditionFor, FEATURE_LABELS, lackedFeatureText } from "./node_features.ts";

const PLATFORM = "_platform";
/** Names the processor and the C library on Linux, such as "x64-musl". */
const LIBC = "_libc";
const LACKS = "_lacks/";
/** Marks a service that has at most one replica per node. Every node meets this condition. */
const ONE_PER_NODE = "_replicas!=many";
/** The program names that are valid in a condition and a label. */
const PROGRAM_PATTERN = /^[\w./+@-]{1,100}$/;

/** The placement condition that selects nodes that support `before_release`. */
export const BEFORE_RELEASE_CONDITION: string = conditionFor("beforeRelease");

/** The placement condition that selects nodes that support `[cell.data]`. */
export const COPIES_CONDITION: string = conditionFor("data");

/** The placement condition that selects nodes that support stages. */
export const STAGE_CONDITION: string = conditionFor("stages");

/** The placement condition that selects nodes that can run a service's old species (schema versions) or a canary. */
export const SPECIES_CONDITION: string = conditionFor("species");

/** The placement condition that selects nodes that read manifests of format 8. */
export const FORMAT_8_CONDITION: string = conditionFor("0.3.0");

/** The ability to run images counts as this program. So a node tests it only while a service needs it, and repeatedly. */
export const IMAGE_SUPPORT: string = "@images";

/** The placement condition that selects nodes that can run container images. */
export const IMAGES_CONDITION: string = `${LACKS}${IMAGE_SUPPORT}!=1`;

/** The ability to intercept writes counts as this program. */
export const OPEN_FILES_SUPPORT: string = "@open_files";

/** The placement condition that selects nodes whose kernels support `open_files`. */
export const OPEN_FILES_CONDITION: string = `${LACKS}${OPEN_FILES_SUPPORT}!=1`;

/** A folder or a device of the machine counts as the program with this prefix and its path. */
const HOST_PATH = "@host";
/** The conditions for an image's paths have to fit into the service's record, beside all others. */
const HOST_PATHS_BYTES_MAX = 320;

/** Marks a service with `failover = "manual"`. Every node meets this condition. */
export const MANUAL_FAILOVER_CONDITION: string = "_failover!=automatic";

/** Marks a service with `stay_up = true` and without `failover`. Every node meets this condition. */
export const STAY_UP_CONDITION: string = "_stay_up!=false";

const FAILOVER_AFTER = "_failover_after!=";

/** Returns the condition that carries a service's `failover_after`. Every node meets it. */
export function failoverAfterCondition(leaseMs: number): string {
  return FAILOVER_AFTER + Math.round(leaseMs);
}

/** Returns the `failover_after` of a service with these conditions; undefined if it has none. */
export function failoverAfterIn(conditions: readonly string[]): number | undefined {
  const leaseMs = Number(conditions.find((one) => one.startsWith(FAILOVER_AFTER))?.slice(FAILOVER_AFTER.length));
  return leaseMs >= LEASE_MS_MIN && leaseMs <= LEASE_MS ? leaseMs : undefined;
}

/** The error text for an attempt to deploy a service with `[cell.data]` as anything but exactly-one. */
export const COPIES_TEXT: string = "a service with [cell.data] has one instance, and runs as exactly-one";

/** The message that explains why a service is limited to one instance per node, and how to lift the limit. */
export const ONE_PER_NODE_TEXT: string =
  "a service with [cell.tcp], or with {data} in its command, has one instance on a node, " +
  "because two would share the data folder. If they can, write max_replicas below [cell.biology] in cell.toml. " +
  "An image with volumes always has one, and so does a program with a fixed port in [cell.ports]";

/** The requirements that a package with `command`, `uses`, `[cell.http]` or `[cell.tcp]` places on a machine. */
export interface MachineNeeds {
  /** The platform of the package's binary, such as "linux-x64". */
  readonly platform?: string | undefined;
  /** A program that must be installed on the machine. */
  readonly program?: string | undefined;
  readonly isOnePerNode?: boolean | undefined;
}

/** Returns the placement conditions that select the machines that meet these requirements. */
export function machineConditions({ platform, program = "", isOnePerNode }: MachineNeeds): string[] {
  return [
    conditionFor("programs"),
    ...platform === undefined ? [] : [`${PLATFORM}=${platform}`],
    ...PROGRAM_PATTERN.test(program) ? [`${LACKS}${program}!=1`] : [],
    ...isOnePerNode ? [ONE_PER_NODE] : [],
  ];
}

/** The platforms that Cell runs on. */
export const NODE_PLATFORMS: readonly string[] = ["x64", "arm64"].flatMap((
  arch,
) => [`linux-${arch}-glibc`, `linux-${arch}-musl`, `darwin-${arch}`]);

/** Returns the conditions that select some of `NODE_PLATFORMS`. Conditions have no "or", so they exclude the others. */
export function platformConditions(platforms: readonly string[]): string[] {
  const systems = new Set(platforms.map(withoutLibc));
  const conditions = NODE_PLATFORMS.filter((one) => !platforms.includes(one)).map((other) => {
    if (systems.has(withoutLibc(other))) return `${LIBC}!=${other.replace("linux-", "")}`;
    return systems.size === 1 ? `${PLATFORM}=${[...systems][0]}` : `${PLATFORM}!=${withoutLibc(other)}`;
  });
  return [...new Set(conditions)];
}

/** Returns the condition that the nodes of one platform have a program. */
export function programCondition(program: string, platform: string): string {
  return `${LACKS}${program}@${platform}!=1`;
}

/** Returns the conditions that a node has these paths, as far as they fit. A node that lacks another one waits for it. */
export function hostPathConditions(paths: readonly string[]): string[] {
  const escaped = (path: string): string =>
    path.split("/").map(encodeURIComponent).join("/").replace(
      /[!'()*~]/g,
      (one) => `%${one.charCodeAt(0).toString(16)}`,
    );
  // The folder above a long path mostly tells the node with the NAS from the others too.
  const programOf = (path: string): string => {
    const program = HOST_PATH + escaped(path).replaceAll("%", "+");
    return PROGRAM_PATTERN.test(program) ? program : programOf(path.slice(0, Math.max(1, path.lastIndexOf("/"))));
  };
  let bytes = 0;
  return [...new Set(paths.map(programOf))]
    .map((program) => `${LACKS}${program}!=1`)
    .filter(({ length }) => (bytes += length) <= HOST_PATHS_BYTES_MAX);
}

/** Returns the path that a result of `programsIn` stands for; undefined for a real program. */
export function hostPathIn(program: string): string | undefined {
  if (!program.startsWith(`${HOST_PATH}/`)) return undefined;
  return orElse(() => decodeURIComponent(program.slice(HOST_PATH.length).replaceAll("+", "%")), undefined);
}

/** Returns the program that a result of `programsIn` requires on a platform; undefined if it concerns another one. */
export function programOn(platform: string, required: string): string | undefined {
  const only = NODE_PLATFORMS.find((one) => required.endsWith(`@${one}`));
  if (only === undefined) return required;
  return only === platform ? required.slice(0, -`@${only}`.length) : undefined;
}

function withoutLibc(platform: string): string {
  return platform.split("-", 2).join("-");
}

/** Returns the labels for a machine's platform, features and missing programs, the most important label first. */
export function machineLabels(platform: string, lacking: readonly string[]): Labels {
  const { _data, ...onAnySystem } = FEATURE_LABELS;
  return {
    _programs: "1",
    [PLATFORM]: withoutLibc(platform),
    ...platform.startsWith("linux-") && { _data: "1" },
    ...onAnySystem,
    ...Object.fromEntries(lacking.map((name) => [LACKS + name, "1"])),
    ...platform !== withoutLibc(platform) && { [LIBC]: platform.replace("linux-", "") },
  };
}

/** Whether Cell generated a condition or label key, and not a user. */
export function isMachineTerm(text: string): boolean {
  return text.startsWith("_");
}

/** Returns the programs that the conditions require on a machine. Omits a name that no label can hold. */
export function programsIn(conditions: readonly string[]): string[] {
  return conditions.filter((one) => one.startsWith(LACKS)).map((one) => one.slice(LACKS.length, -"!=1".length))
    .filter((program) => PROGRAM_PATTERN.test(program));
}

/** A service's placement conditions, and what they say about it. Only `decodeConditions` sets these fields. */
export interface Conditions {
  /** The conditions that a node's labels have to meet: those of the user, and then those of the package. */
  readonly where: readonly string[];
  /** The nodes of a service without placement; none if the cluster chooses them. */
  readonly pinned: readonly PinnedNode[];
  /** Whether the service's data is replicated (`[cell.data]`). */
  readonly hasCopies: boolean;
  /** Whether only a command changes the owner of that data. */
  readonly isFailoverManual: boolean;
  /** Whether the data is reserved for its owner wherever a failover could help no visitor. */
  readonly staysUp: boolean;
  /** Whether a node runs at most one replica. */
  readonly isOnePerNode: boolean;
  readonly hasBeforeRelease: boolean;
  readonly isStaged: boolean;
}

/** Reads the facts about a service that travel as conditions. The list stays as it is, because nodes sign it again. */
export function decodeConditions(where: readonly string[]): Conditions {
  return {
    where,
    pinned: pinnedNodesIn(where),
    hasCopies: where.includes(COPIES_CONDITION),
    isFailoverManual: where.includes(MANUAL_FAILOVER_CONDITION),
    staysUp: where.includes(STAY_UP_CONDITION),
    isOnePerNode: where.includes(ONE_PER_NODE),
    hasBeforeRelease: where.includes(BEFORE_RELEASE_CONDITION),
    isStaged: where.includes(STAGE_CONDITION),
  };
}

/**
 * Explains why a node does not meet the conditions, in a phrase to put after the node's name. Undefined if it meets
 * them.
 */
export function unmetText(conditions: readonly string[], labels: Labels): string | undefined {
  const unmet = unmetCondition(conditions, labels);
  if (unmet === undefined) return undefined;
  if (isPin(unmet)) return "is not one of its nodes";
  const hasImage = conditions.includes(IMAGES_CONDITION);
  if (unmet === IMAGES_CONDITION) return "cannot run images: cell doctor there says why";
  if (unmet === OPEN_FILES_CONDITION) {
    return "cannot run open_files, which needs Linux 5.19 or later, and no container manager that intercepts system calls";
  }
  if (unmet === COPIES_CONDITION && labels[PLATFORM]?.startsWith("linux-") === false) {
    return `is ${labels[PLATFORM]}, and [cell.data] needs Linux`;
  }
  const tooOld = lackedFeatureText(unmet);
  if (tooOld !== undefined) return tooOld;
  if (unmet.startsWith(`${PLATFORM}!=`) || unmet.startsWith(LIBC)) {
    return `is ${unmet.split("=")[1]}, for which the release was not built`;
  }
  if (unmet.startsWith(PLATFORM)) {
    return `is ${labels[PLATFORM]}, and the ${hasImage ? "image" : "program"} is for ${unmet.split("=")[1]}`;
  }
  if (unmet.startsWith("arch=") && labels["arch"]) return `does not meet ${unmet}: it has arch=${labels["arch"]}`;
  const [program] = programsIn([unmet]);
  const path = program && hostPathIn(program);
  if (path) return `lacks ${path}, or has not mounted it`;
  return program === undefined
    ? `does not meet ${unmet}`
    : `lacks the program ${program.replace(/@(?:linux|darwin)-[\w-]+$/, "")}`;
}
