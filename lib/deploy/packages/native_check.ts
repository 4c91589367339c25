import { normalize } from "node:path";
import { abridged, CellError } from "../../base/mod.ts";
import { type BuildTarget, imageTarget, interpretersOf, misfitOf } from "../../project/build/mod.ts";
import { type BuiltPackage, programSettings, runsOn } from "../../package/mod.ts";
import { type Context, type DeployOptions, report, type Reporter } from "../model/mod.ts";
import { type NodeChoice, nodeMachines } from "./node_machines.ts";

const LINES_MAX = 5;
const ADVICE = "Have [cell] build install the dependencies for the nodes (cell help guide platforms), " +
  "or name unused files in [cell] exclude";

/** Compares the native files of a package with its nodes. Throws like `assertFit` if no node can run them. */
export async function checkNativeCode(
  context: Context,
  built: BuiltPackage,
  choice: NodeChoice,
  { variables }: DeployOptions,
): Promise<void> {
  const { config, nativeCode, foundImage } = built;
  if (!nativeCode?.length) return;
  // With its own PATH, a service may find another interpreter than the agent does.
  const hasPath = "PATH" in { ...config.env, ...variables };
  const programs = hasPath ? {} : interpretersOf(programSettings(config).command);
  const machines = (await nodeMachines(context.agent, choice, programs)).filter(({ source }) =>
    source !== "absent-node"
  );
  const targets = foundImage === undefined
    ? machines
    : machines.filter(({ platform }) => runsOn(platform, foundImage.pinned.platforms))
      .map((machine) => imageTarget(machine, foundImage.runtime));
  assertFit(context, built, targets, "some");
}

/**
 * Warns of the native code that a target cannot load. Throws FAILED_PRECONDITION unless `needed` of the targets can load
 * all code that is required.
 */
export function assertFit(
  context: Reporter,
  { service, config, nativeCode = [] }: BuiltPackage,
  targets: readonly BuildTarget[],
  needed: "some" | "all",
): void {
  // Without a build for the nodes, placement deals with the command's own program.
  const program = needed === "all" ? normalize(programSettings(config).command?.[0] ?? "") : undefined;
  const misfits = targets.flatMap((target) =>
    nativeCode.flatMap((code) => {
      const text = misfitOf(code, target);
      return text === undefined ? [] : [{ target, text, isRequired: code.isRequired || code.owner === program }];
    })
  );
  if (misfits.length === 0) return;
  const fatal = misfits.filter(({ isRequired }) => isRequired);
  const isRefused = new Set(fatal.map(({ target }) => target)).size >= (needed === "all" ? 1 : targets.length);
  const lines = abridged((isRefused ? fatal : misfits).map(({ text }) => text), LINES_MAX);
  const advice = needed === "some" ? ADVICE : "The build has made no files for these nodes. " +
    "Use a version with prebuilt files, leave the nodes out with [cell.cluster] where, or name unused files in [cell] exclude";
  const text = `${service}: ${lines.join(";\n  ")}.\n${advice}`;
  if (isRefused) throw new CellError("FAILED_PRECONDITION", `deploying ${text}`);
  report(context, "native-misfit", service, text);
}
