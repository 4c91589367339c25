import { existsSync } from "node:fs";
import { join } from "node:path";
import npmPackage from "../../package.json" with { type: "json" };
import { textIfReadable } from "../host/sys/mod.ts";
import { installedPackages } from "./declarations.ts";
import { writeIfChanged } from "./write.ts";

/** Where the npm package has the files of its module. */
export const CLIENT_FOLDER = "dist/npm/client";
/** Tells a copy that the binary has written from a package that somebody has installed. */
const DESCRIPTION = "Written by the cell binary: the module of its npm package, without the command";

/** Writes the module "cell" for Node and Bun into `folder` as a package; returns the folder of its files. */
export async function writeClientPackage(folder: string): Promise<string> {
  const { CLIENT_FILES } = await import("./embedded_client.ts");
  for (const [name, text] of Object.entries(CLIENT_FILES)) writeIfChanged(join(folder, CLIENT_FOLDER, name), text);
  const { name, version, type, main, types, typesVersions, exports } = npmPackage;
  const manifest = { name, version, description: DESCRIPTION, type, main, types, typesVersions, exports };
  writeIfChanged(join(folder, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
  return join(folder, CLIENT_FOLDER);
}

/** Makes "cell" importable for Node in a project, unless somebody has installed a package of this name for `source`. */
export async function provideClient(project: string, source: string): Promise<void> {
  const installed = installedPackages(source).map((packages) => join(packages, "cell")).find(existsSync);
  if (installed !== undefined && !textIfReadable(join(installed, "package.json"))?.includes(DESCRIPTION)) return;
  await writeClientPackage(installed ?? join(project, "node_modules/cell"));
}
