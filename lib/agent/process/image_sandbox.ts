/** The agent's side of a container: the additions to its worker's sandbox, and the worker's order. */
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { CellError, tolerating } from "../../base/mod.ts";
import type { Variables } from "../../fleet/artifacts/mod.ts";
import { STAGE_VARIABLE } from "../../host/home/mod.ts";
import {
  freeSubnet,
  type Launch,
  outboundProblem,
  type SandboxPlan,
  systemProgram,
  temporaryFolderOf,
} from "../../host/sandbox/mod.ts";
import { type ContainerOrder, imageProblem, KEPT_FOLDER_VARIABLE, keptFoldersOf } from "../../image/container/mod.ts";
import { withCronUser } from "../../image/cron/mod.ts";
import { unpackedImage } from "../../image/store/mod.ts";
import { packageManifest, programSettings } from "../../package/mod.ts";
import { TRACES_VARIABLE } from "../../rpc/recording/mod.ts";
import { TRANSPORT_VARIABLE } from "../../rpc/routing/mod.ts";
import {
  CANARY_SPECIES_VARIABLE,
  CANARY_VARIABLE,
  FENCE_VARIABLE,
  INSTALLED_VARIABLE,
  KEPT_RELEASE_VARIABLE,
  PROVEN_VARIABLE,
  SECRET_NAMES_VARIABLE,
} from "../../service/agent_api/mod.ts";
import { INSTANCE_VARIABLE } from "./worker_environment.ts";
import { hostPathsOfPackage } from "./host_paths.ts";

/** The variables of a release that the worker reads. The worker of an image gets no others. */
const OF_WORKER: readonly string[] = [
  CANARY_SPECIES_VARIABLE,
  CANARY_VARIABLE,
  FENCE_VARIABLE,
  INSTALLED_VARIABLE,
  KEPT_FOLDER_VARIABLE,
  KEPT_RELEASE_VARIABLE,
  PROVEN_VARIABLE,
  SECRET_NAMES_VARIABLE,
  TRACES_VARIABLE,
  TRANSPORT_VARIABLE,
];
/** The variables of the worker that the image gets too. */
const SHARED: readonly string[] = [FENCE_VARIABLE, INSTANCE_VARIABLE, STAGE_VARIABLE];

/** Returns the warnings for an image on this machine. Throws FAILED_PRECONDITION if the machine cannot run images. */
export function imageWarnings(network: SandboxPlan["network"]): string[] {
  const problem = imageProblem();
  if (problem !== undefined) throw new CellError("FAILED_PRECONDITION", `this node cannot run an image: ${problem}`);
  const lack = network === "all" ? outboundProblem() : undefined;
  return lack === undefined ? [] : [`the image has no outbound network, since ${lack}`];
}

/** Extends a plan for the worker of an image, and creates its scratch folder and the parent of its kept folder. */
export function withContainer(plan: SandboxPlan, sha256: string): SandboxPlan {
  const roots = [unpackedImageOf(sha256)!, ...Object.values(sidecarImagesOf(sha256))].map(({ root }) => root);
  const scratch = temporaryFolderOf(plan.ownFolder);
  const kept = keptFoldersIn(plan, sha256);
  for (const folder of [scratch, kept]) mkdirSync(folder, { recursive: true, mode: 0o700 });
  // A command that enters a running instance needs none of the paths. `containerOrder` demands them of all others.
  const hostPaths = tolerating(CellError, () => hostPathsOfPackage(sha256));
  const hasOutbound = plan.network === "all" && outboundProblem() === undefined;
  return {
    ...plan,
    read: [...plan.read, ...roots, ...[bubblewrapPath(), "/sys"].filter(existsSync)],
    write: [...plan.write, scratch, kept, ...hostPaths?.devices.map(({ real }) => real) ?? []],
    container: { hasOutbound, ...hasOutbound && { subnet: freeSubnet() }, ...hostPaths && { hostPaths } },
  };
}

/** The unpacked images of a package's sidecars. Throws NOT_FOUND if this node lacks one. */
function sidecarImagesOf(sha256: string): NonNullable<ContainerOrder["sidecars"]> {
  return Object.fromEntries(
    Object.entries(packageManifest(sha256).sidecarImages ?? {}).map(([name, { digest }]) => {
      const unpacked = unpackedImage(digest);
      if (unpacked !== undefined) return [name, unpacked];
      throw new CellError("NOT_FOUND", `this node has not unpacked the image of the sidecar ${name} yet`);
    }),
  );
}

/** The unpacked image of a package; undefined for a package without one. Throws NOT_FOUND if this node lacks it. */
export function unpackedImageOf(sha256: string): Pick<ContainerOrder, "root" | "config"> | undefined {
  const { image, entry } = packageManifest(sha256);
  const unpacked = image && unpackedImage(image.digest);
  if (image === undefined || unpacked !== undefined) return unpacked;
  throw new CellError("NOT_FOUND", `this node has not unpacked the image ${entry} yet`);
}

/** The variables of a release that go into the environment of its worker. */
export function workerVariables(plan: SandboxPlan | undefined, env: Variables): Variables {
  return plan?.container === undefined ? env : filtered(env, (name) => OF_WORKER.includes(name));
}

/** The order for a worker whose plan is from `withContainer`. `env` has all variables of the release. Throws like `hostPathsOfPackage`. */
export function containerOrder(
  plan: SandboxPlan,
  sha256: string,
  env: Variables,
  worker: Launch,
  running: ContainerOrder["running"],
): ContainerOrder {
  if (running === undefined) hostPathsOfPackage(sha256);
  const own = unpackedImageOf(sha256)!;
  const keptName = env[KEPT_FOLDER_VARIABLE];
  const { image, command } = programSettings(packageManifest(sha256));
  const sidecars = Object.entries(sidecarImagesOf(sha256)).map(([name, one]) => {
    const written = image!.sidecars![name]!;
    return [name, { ...one, config: withCronUser({ ..."image" in written && written, config: one.config }) }] as const;
  });
  return {
    root: own.root,
    config: withCronUser({ config: own.config, entrypoint: image!.entrypoint, command }),
    sidecars: Object.fromEntries(sidecars),
    env: {
      ...filtered(env, (name) => !OF_WORKER.includes(name)),
      ...filtered(worker.env, (name) => SHARED.includes(name)),
    },
    scratchFolder: temporaryFolderOf(plan.ownFolder),
    ...keptName !== undefined && { keptFolder: join(keptFoldersIn(plan, sha256), keptName) },
    bubblewrap: bubblewrapPath(),
    ...plan.container!,
    closed: plan.confined?.outbound?.closed,
    ...running && { running },
  };
}

function keptFoldersIn({ instance }: SandboxPlan, sha256: string): string {
  return keptFoldersOf(instance.split("@")[0]!, sha256);
}

function bubblewrapPath(): string {
  return systemProgram("bwrap") ?? "bwrap";
}

function filtered(env: Variables, isKept: (name: string) => boolean): Variables {
  return Object.fromEntries(Object.entries(env).filter(([name]) => isKept(name)));
}
