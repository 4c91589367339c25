/** Points the user of a project without settings to `cell import`. */
import { existsSync } from "node:fs";
import { CellError, shellText, tolerating } from "../../base/mod.ts";
import { configFile, serviceSource } from "../../package/mod.ts";
import { type DeploySource, report, type Reporter } from "../model/mod.ts";

/**
 * Runs the deploy of a source. For a folder without `cell.toml`, it warns of an ignored Procfile or Compose file, and
 * adds advice to a failure if an import knows the project.
 */
export async function withImportAdvice(
  reporter: Reporter,
  source: DeploySource,
  deploy: () => Promise<void>,
): Promise<void> {
  if (typeof source !== "string" || !existsSync(`${source}/`) || existsSync(configFile(source))) return await deploy();
  const { markersIn, processListsIn, ProjectFolder, proposeImport } = await import("../../import/mod.ts");
  const project = new ProjectFolder(source);
  const command = source === "." ? "cell import" : `cell import ${shellText(source)}`;
  for (const file of processListsIn(project)) {
    report(reporter, "processes-ignored", undefined, `a deploy ignores ${file}. To run all that it lists: ${command}`);
  }
  try {
    await deploy();
  } catch (error) {
    const [marker] = markersIn(project);
    const succeeds = (work: () => object): boolean => tolerating(CellError, work) !== undefined;
    // A typed service has a package.json too, and an import would not help it.
    const mayHelp = (): boolean =>
      succeeds(() => proposeImport(project)) || !succeeds(() => serviceSource(source, "unnamed"));
    if (
      marker !== undefined && mayHelp() && error instanceof Error &&
      !(error instanceof CellError && error.code === "UNAVAILABLE")
    ) {
      error.message += `\nThe folder has ${marker} and no cell.toml. To write its build and command there: ${command}`;
    }
    throw error;
  }
}
