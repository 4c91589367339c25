import { relative } from "node:path";
import { recordServices } from "../../lib/project/editor_setup/mod.ts";
import {
  type BuildOptions,
  buildPackage,
  type BuiltPackage,
  type ServiceSource,
  sourceFolder,
} from "../../lib/package/mod.ts";
import type { Schema } from "../../lib/schema/mod.ts";
import type { ReadResult } from "../../lib/schema/typescript/mod.ts";
import { readSourceSchema } from "../../lib/service/mod.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { dependenciesOfSource } from "../registry/install_dependencies.ts";
import { expandInChild } from "../run/expand_in_child.ts";
import { devConfig } from "./dev_config.ts";

/**
 * Packs a service against the types of its `callees`, and records those types in its project. Also returns the
 * compiler's result. Throws if the source has errors.
 */
export async function buildForDev(
  source: ServiceSource,
  callees: ReadonlyMap<string, Schema>,
  isInspected: boolean,
  options: Pick<BuildOptions, "findImage" | "network" | "deployedImportsOf">,
): Promise<{ built: BuiltPackage; reading: ReadResult | undefined }> {
  const { folder, name, config } = source;
  const entry = source.kind === "typescript" ? source.file : undefined;
  if (config.dependencies !== undefined) await dependenciesOfSource(folder, name, {});
  if (entry !== undefined) {
    recordServices(entry, callees);
    await expandInChild(entry);
  }
  const built = await buildPackage(folder, {
    name,
    macroCommand: selfCommand("__macros"),
    trialCommand: selfCommand("__trial"),
    ...options,
    configure: (config) => devConfig(config, isInspected && entry ? relative(sourceFolder(source), entry) : undefined),
  });
  return { built, reading: entry === undefined ? undefined : await readSourceSchema(entry, name) };
}
