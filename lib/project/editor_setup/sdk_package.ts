import { existsSync } from "node:fs";
import { join } from "node:path";
import npmPackage from "../../../package.json" with { type: "json" };
import { textIfReadable } from "../../host/sys/mod.ts";
import { installedPackages } from "./declaration_files.ts";
import { writeIfChanged } from "./write_if_changed.ts";

/** The folder of the "cell" module's files within the npm package. */
export const SDK_FOLDER = "dist/npm/client";
/** The package description that distinguishes a copy written by the binary from an installed package. */
const DESCRIPTION = "Written by the cell binary: the module of its npm package, without the command";

/** Writes the module "cell" for Node and Bun into `folder` as a package; returns the folder of its files. */
export async function writeSdkPackage(folder: string): Promise<string> {
  const { SDK_FILES } = await import("./embedded_sdk.ts");
  for (const [name, text] of Object.entries(SDK_FILES)) writeIfChanged(join(folder, SDK_FOLDER, name), text);
  const { name, version, type, main, types, typesVersions, exports } = npmPackage;
  const manifest = { name, version, description: DESCRIPTION, type, main, types, typesVersions, exports };
  writeIfChanged(join(folder, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
  return join(folder, SDK_FOLDER);
}

/** Makes "cell" importable for Node in a project, unless somebody has installed a package of this name for `source`. */
export async function provideSdk(project: string, source: string): Promise<void> {
  const installed = installedPackages(source).map((packages) => join(packages, "cell")).find(existsSync);
  if (installed !== undefined && !textIfReadable(join(installed, "package.json"))?.includes(DESCRIPTION)) return;
  await writeSdkPackage(installed ?? join(project, "node_modules/cell"));
}
