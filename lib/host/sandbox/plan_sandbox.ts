import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { assetFolder, home, nodeFile } from "../home/mod.ts";
import type { FolderMount } from "../sys/mod.ts";
import type { ChosenSandbox } from "./choose_sandbox.ts";
import { homePlaces, isWithin } from "./allowed_path_checks.ts";
import { RESOLVER_FOLDERS, resolverInodes } from "./dns_resolver_files.ts";
import type { InstalledPrograms } from "./installed_programs.ts";
import type { SandboxPlan } from "./sandbox_plan.ts";
import { systemFiles } from "./system_files.ts";

/** The files of one instance. */
export interface InstanceFiles {
  readonly service: string;
  /** The instance id, SERVICE@NUMBER. */
  readonly instance: string;
  /**
   * The paths of Cell's executable, of its sources if it is not compiled, and of the trace collector's CA certificates.
   */
  readonly program: readonly string[];
  /** The folder of its release's package. */
  readonly package: string;
  readonly mounts: readonly FolderMount[];
  readonly logs: readonly string[];
  readonly ownFolder: string;
  /** The copies of the resolver's files, if the sandbox mounts them. */
  readonly copies: SandboxPlan["copies"];
  /** The programs outside the system's folders that the instance may start. */
  readonly installed?: InstalledPrograms | undefined;
}

/**
 * Builds the sandbox plan of one instance. It allows only the paths in the home that the worker needs, so files that a
 * later version adds stay hidden.
 */
export function planSandbox({ level, view, isInstalled, settings }: ChosenSandbox, files: InstanceFiles): SandboxPlan {
  const hidden = homePlaces(files.service);
  const inHome = (...names: string[]): string => join(home(), ...names);
  // The view "machine" includes all packages, because without `mounts` the working directory leads into the newest.
  const code = view === "machine"
    ? [inHome("packages"), ...files.program.filter((path) => hidden.some((place) => isWithin(path, place)))]
    : [...systemFiles(), ...files.program, files.package];
  const shared = [inHome("run"), inHome("keys", "local.key"), nodeFile(), assetFolder(files.service)].filter(
    existsSync,
  );
  const isLandlocked = level === "landlock" && view === "own";
  const resolver = isLandlocked ? RESOLVER_FOLDERS.filter(existsSync) : Object.keys(files.copies ?? {});
  const asked = [...settings.read, ...settings.write];
  // A read-only mount inside a folder of `write` would take that part of the folder away.
  const isAsked = (path: string): boolean => asked.some((folder) => isWithin(path, resolve(folder)));
  const { read: ofPrograms = [], links = {}, env = {} } = files.installed ?? {};
  const installed = ofPrograms.filter((path) => !isAsked(path));
  return {
    instance: files.instance,
    level,
    view,
    hidden,
    read: [...code, ...installed, ...resolver, ...shared, ...settings.read.map((path) => resolve(path))],
    write: [
      inHome("data", files.service),
      files.ownFolder,
      ...files.logs,
      ...settings.write.map((path) => resolve(path)),
    ],
    ownFolder: files.ownFolder,
    ...files.mounts.length > 0 && { mounts: files.mounts },
    ...files.installed && { links, env },
    ...files.copies && { copies: files.copies },
    ...isLandlocked && { resolverInodes: resolverInodes([...resolver, ...asked]) },
    network: settings.network,
    limits: settings.limits,
    isRequired: settings.sandbox === "required",
    ...isInstalled && { isInstalled },
  };
}
