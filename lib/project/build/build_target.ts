import { basename } from "node:path";
import { CellError, compareText } from "../../base/mod.ts";
import type { Interpreter, Machine } from "../../service/agent_api/mod.ts";
import type { FoundImage } from "../../package/mod.ts";

/** The environment in which a service's code runs on some nodes: their machine, or the service's image there. */
export interface BuildTarget {
  readonly nodes: readonly string[];
  /** Such as "linux-arm64-glibc". */
  readonly platform: string;
  /** The version of glibc. Like the interpreters, it is undefined if it is missing or unknown. */
  readonly glibc?: string | undefined;
  readonly python?: Omit<Interpreter, "program"> | undefined;
  readonly node?: Omit<Interpreter, "program"> | undefined;
}

/** The programs that run a service's Python and JavaScript. */
export type Interpreters = Partial<Record<"python" | "node", string>>;

/** Returns the interpreters that a command names, also inside of a shell's line. */
export function interpretersOf(command: readonly string[] = []): Interpreters {
  const words = command.flatMap((word) => word.split(/[\s;&|]+/));
  const python = words.find((word) => /^python[\d.]*$/.test(basename(word)) && !word.includes("="));
  const node = words.find((word) => basename(word) === "node");
  return { ...python && { python }, ...node && { node } };
}

/** Returns the target of a service that runs directly on a machine. */
export function machineTarget(name: string, machine: Machine, programs: Interpreters): BuildTarget {
  const [python, node] = [programs.python, programs.node].map((wanted) =>
    machine.interpreters.find(({ program }) => program === wanted)
  );
  return { nodes: [name], platform: machine.platform, glibc: machine.glibc, python, node };
}

/** Returns the target inside of an image. `runtime` is undefined for an image that the build has yet to make. */
export function imageTarget({ nodes, platform }: BuildTarget, runtime: FoundImage["runtime"]): BuildTarget {
  const [python, node] = [runtime?.python, runtime?.node].map((version) => version ? { version } : undefined);
  return { nodes, platform: `linux-${platform.split("-")[1]}-${runtime?.isMusl ? "musl" : "glibc"}`, python, node };
}

/**
 * Joins the targets of each platform into one, with the oldest versions among them. With `needsOnePython`, it throws
 * FAILED_PRECONDITION if the nodes of a platform differ in their Python.
 */
export function joinTargets(targets: readonly BuildTarget[], needsOnePython: boolean): BuildTarget[] {
  return [...Map.groupBy(targets, ({ platform }) => platform)].map(([platform, group]): BuildTarget => {
    const oldest = (versionOf: (target: BuildTarget) => string | undefined): BuildTarget | undefined =>
      group.filter(versionOf).sort((one, other) => compareVersions(versionOf(one)!, versionOf(other)!))[0];
    const withPython = group.filter(({ python }) => python !== undefined);
    if (needsOnePython && new Set(withPython.map(({ python }) => python!.version)).size > 1) {
      const found = withPython.map(({ nodes, python }) => `${nodes[0]} has ${python!.version}`).join(", ");
      throw new CellError(
        "FAILED_PRECONDITION",
        `[cell] build: the nodes of ${platform} share one build, but differ in their Python: ${found}. ` +
          `Name one version in the command, such as python${withPython[0]!.python!.version}, or use an image`,
      );
    }
    return {
      nodes: group.flatMap(({ nodes }) => nodes),
      platform,
      glibc: oldest(({ glibc }) => glibc)?.glibc,
      // Placement may ask for the versioned name only if all of these nodes have it.
      python: (withPython.find(({ python }) => python!.versionedName === undefined) ?? withPython[0])?.python,
      node: oldest(({ node }) => node?.version)?.node,
    };
  }).sort((one, other) => compareText(one.platform, other.platform));
}

/** Orders versions such as "2.9" and "2.36". */
export function compareVersions(one: string, other: string): number {
  return one.localeCompare(other, "en", { numeric: true });
}
