/** Installs Pydantic, mypy and a validator of JSON Schema for the stories of macros. */
import { join } from "node:path";
import { installPythonPackages } from "../../harness/install_tool.ts";

const FOLDER = join(import.meta.dir, "../../../node_modules/.cache/cell-macros");

/** The Python that has them. */
export const PYTHON: string = join(FOLDER, "bin/python");

/** Lets mypy read Pydantic only once. */
export const MYPY_CACHE: string = join(FOLDER, "mypy-cache");

if (import.meta.main) await installPythonPackages(FOLDER, join(import.meta.dir, "models/requirements.txt"));
