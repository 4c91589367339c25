import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { buildPackage, type BuiltPackage, listBuildInputs, packageManifest, sourceEntry } from "../../package/mod.ts";
import { findPinnedSchema } from "../../service/mod.ts";
import { reproducibleFiles } from "./reproducible_input_files.ts";
import { layOut, type PackageSource } from "./source_archive_format.ts";

/**
 * Builds a source in a folder below `parent` without running its code, which may be untrusted. Throws like
 * `buildPackage`, and like `reproducibleFiles` if the source reads files outside itself. Only the author passes
 * `trialCommand`, to check that the npm packages load from the package.
 */
export async function rebuildSource(
  source: PackageSource,
  parent: string,
  trialCommand?: readonly string[],
): Promise<BuiltPackage> {
  // Name the build folder after the service, so that the output is reproducible: the bundler names the default export
  // of an index.ts after its folder.
  const folder = join(parent, source.service);
  layOut(source, folder);
  const start = join(folder, source.start);
  const entry = sourceEntry(start, source.service);
  if (entry.folder !== folder) throw new CellError("DATA_LOSS", "the source is damaged: it starts in a subfolder");
  reproducibleFiles(entry, await listBuildInputs(entry, (service) => findPinnedSchema(entry.file, service)));
  const options = {
    name: source.service,
    opened: source.opened.map((path) => join(folder, path)),
  };
  const built = await buildPackage(start, options);
  if (trialCommand !== undefined && packageManifest(built.sha256).tree) {
    await buildPackage(start, { ...options, trialCommand, isPublished: true });
  }
  return built;
}
