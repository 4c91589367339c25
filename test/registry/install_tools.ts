/** Installs the packages of the verifier in Python. Without Python its tests are skipped. */
import { join } from "node:path";
import { installPythonPackages } from "../harness/install_tool.ts";

const FOLDER = join(import.meta.dir, "../../node_modules/.cache/cell-registry/python");

/** The interpreter that has the packages. */
export const PYTHON: string = join(FOLDER, "bin/python");

if (import.meta.main) await installPythonPackages(FOLDER, join(import.meta.dir, "verifier/requirements.txt"));
