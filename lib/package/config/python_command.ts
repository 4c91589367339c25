import { dirname, join } from "node:path";
import { PYTHON_ENVIRONMENT_MARK } from "../../base/mod.ts";
import type { PackageManifest } from "../format/mod.ts";
import { programSettings } from "./program_settings.ts";

/** Whether a package's command is one of its installed Python packages, such as gunicorn. */
export function runsPythonCommand(manifest: PackageManifest): boolean {
  const { tree, files, image } = manifest;
  if (tree === undefined || image !== undefined) return false;
  const word = programSettings(manifest).command?.[0];
  if (word === undefined || /^python[\d.]*$/.test(word)) return false;
  return tree.executables.some((name) =>
    name.endsWith(`/bin/${word}`) && Object.hasOwn(files, join(dirname(dirname(name)), PYTHON_ENVIRONMENT_MARK))
  );
}
