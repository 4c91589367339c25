/**
 * Installs Poetry, Pipenv, uv and a recent pip.
 *
 * @takes 60 seconds
 */
import { join } from "node:path";
import { installPythonPackages } from "../../harness/install_tool.ts";

/** A Python environment with the tools. */
export const TOOLS = join(import.meta.dir, "../../../node_modules/.cache/cell-python-tools");

if (import.meta.main) await installPythonPackages(TOOLS, join(import.meta.dir, "requirements.txt"));
