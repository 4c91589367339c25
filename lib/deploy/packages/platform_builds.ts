/** Builds services for each platform of their nodes. */
import { amended, CellError, toCellError } from "../../base/mod.ts";
import {
  type Build,
  buildFor,
  type BuildTarget,
  imageTarget,
  joinPackages,
  joinTargets,
  machineTarget,
  ownMachine,
  targetCommands,
  type TargetPackage,
} from "../../project/build/mod.ts";
import { type BuiltPackage, type FoundImage, runsOn } from "../../package/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { assertFit } from "./native_check.ts";
import { type NodeChoice, nodeMachines } from "./node_machines.ts";

/** A service whose build has commands for each platform. */
export interface PlatformBuild {
  readonly build: Build;
  readonly choice: NodeChoice;
  /** Finds the image that the service gets for a reference. */
  findImage(reference: string): Promise<FoundImage>;
  /** Packs the service's folder as it is now. */
  pack(platform: string, image: FoundImage | undefined): Promise<BuiltPackage>;
}

/**
 * Returns the package of each service. Services that would run the same commands in the same folder share that run.
 * Throws FAILED_PRECONDITION if a command fails, or if its result does not fit the nodes.
 */
export async function buildForPlatforms(context: Context, services: readonly PlatformBuild[]): Promise<BuiltPackage[]> {
  const programs = services.some(({ build }) => build.interpreters.node) ? { node: "node" } : {};
  const own = machineTarget("this machine", await ownMachine(Object.values(programs)), programs);
  const jobs = (await Array.fromAsync(services, async (service) => {
    const { perTarget, interpreters } = service.build;
    const image = await givenImageOf(service);
    const nodes = await targetsOf(context, service, image);
    return joinTargets(nodes, interpreters.python !== undefined).map((target) => (
      { service, image, nodes, target, run: targetCommands(perTarget, target, own) }
    ));
  })).flat();
  // This machine's platform comes last, so that a compiled program in the folder runs here afterwards.
  const isOwn = ({ target }: { target: BuildTarget }): number => Number(target.platform === own.platform);
  const runs = Map.groupBy(
    jobs.toSorted((one, other) => isOwn(one) - isOwn(other)),
    ({ service: { build }, run }) => JSON.stringify([build.folder, build.variables, run]),
  );
  const tell = (line: string): void => report(context, "build-command", undefined, line);
  const packages = new Map<BuildTarget, BuiltPackage>();
  for (const sharing of runs.values()) {
    const { service: { build }, target: { platform }, run } = sharing[0]!;
    const names = [...new Set(sharing.flatMap(({ target }) => target.nodes))].join(", ");
    tell(`building for ${platform} (${names})`);
    await buildFor(build, run, { tell }, async () => {
      for (const { service, image, target } of sharing) packages.set(target, await service.pack(platform, image));
    }).catch((thrown: unknown) => {
      if (runs.size === 1 || platform === own.platform) throw thrown;
      const error = toCellError(thrown);
      const advice = `This build was for ${platform}. [cell.cluster] where can leave out ${names}`;
      throw amended(error, { message: `${error.message}\n${advice}` });
    });
    for (const { target, nodes } of sharing) {
      assertFit(context, packages.get(target)!, nodes.filter((node) => node.platform === platform), "all");
    }
  }
  return await Array.fromAsync(services, async (service) => {
    const parts = jobs.filter((job) => job.service === service)
      .map(({ target }): TargetPackage => ({ target, built: packages.get(target)! }));
    const images = service.build.image ? await (await import("../images/mod.ts")).joinImages(parts) : undefined;
    return joinPackages(parts, images);
  });
}

/** Throws FAILED_PRECONDITION if the build needs the version of an interpreter that the nodes lack. */
export async function assertInterpreters({ agent }: Context, { build, choice }: PlatformBuild): Promise<void> {
  if (build.image !== undefined || Object.keys(build.interpreters).length === 0) return;
  const answered = (await nodeMachines(agent, choice, build.interpreters)).filter(({ source }) => source === "node");
  for (const target of joinTargets(preferringPython(answered), false)) targetCommands(build.perTarget, target, target);
}

/** A node without Python gets no replica. If all lack it, `targetCommands` says so. */
function preferringPython(targets: BuildTarget[]): BuildTarget[] {
  const withPython = targets.filter(({ python }) => python !== undefined);
  return withPython.length > 0 ? withPython : targets;
}

async function givenImageOf(
  { build: { image, makesImage }, findImage }: PlatformBuild,
): Promise<FoundImage | undefined> {
  return image === undefined || makesImage ? undefined : await findImage(image);
}

/** Returns a target for each node that can run the service. Throws FAILED_PRECONDITION if there is none. */
async function targetsOf(
  context: Context,
  { build, choice }: PlatformBuild,
  image: FoundImage | undefined,
): Promise<BuildTarget[]> {
  const { service } = choice;
  const hasImage = build.image !== undefined;
  const all = await nodeMachines(context.agent, choice, hasImage ? {} : build.interpreters);
  const able = all.filter(({ platform }) => !hasImage || runsOn(platform, image?.pinned.platforms ?? ["linux"]));
  const answered = able.filter(({ source }) => source === "node");
  if (answered.length === 0) {
    const why = "no node that could run it has told its platform. See cell members, and the service's conditions";
    throw new CellError("FAILED_PRECONDITION", `deploying ${service}: ${why}`);
  }
  const targets = preferringPython(answered);
  for (const { nodes, platform, source } of able) {
    const isCovered = targets.some((one) => one.platform.split("-")[1] === platform.split("-")[1]);
    if (source !== "absent-node" || isCovered) continue;
    const text = `${nodes[0]} does not answer, so its build assumes ${platform} and the interpreters of ` +
      `${targets[0]!.nodes[0]}. Deploy again when it is back`;
    if (!hasImage) report(context, "platform-assumed", service, text);
    targets.push({ ...targets[0]!, nodes, platform, glibc: undefined });
  }
  return hasImage ? targets.map((target) => imageTarget(target, image?.runtime)) : targets;
}
