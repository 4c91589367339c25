import { dirname, join } from "node:path";
import { attempting } from "../../base/mod.ts";
import { isTable, parseToml, valueAt } from "../../host/toml/mod.ts";
import type { ProjectFolder, Todo } from "../proposal/mod.ts";
import { BUILD_FOLDER, type Command, when } from "./recipe.ts";
import { versionTodos } from "./wanted_version.ts";

/** The folder into which the build installs the dependencies. */
export const PACKAGES_FOLDER = `${BUILD_FOLDER}/site-packages`;
/** The usual files of requirements, the preferred one first. */
export const REQUIREMENTS_FILES = ["requirements.txt", "requirements/production.txt", "requirements/prod.txt"];

/** The dependencies of a Python project, and the commands that install them. */
export class PythonPackages {
  /** uv if this machine has it. */
  readonly installer: "uv" | "pip" = Bun.which("uv", { PATH: process.env["PATH"] ?? "" }) === null ? "pip" : "uv";
  readonly #requirements: readonly string[];
  /** The file that the installer reads; undefined if it understands none of the project's files. */
  readonly #file: string | undefined;

  /** Throws INVALID_ARGUMENT if a file is malformed. */
  constructor(private readonly project: ProjectFolder) {
    const listed = REQUIREMENTS_FILES.find((name) => project.hasFile(name));
    const standard = this.#valueIn("pyproject.toml", "project.dependencies");
    const isForUv = this.installer === "uv" && Array.isArray(standard) && !project.hasFile("poetry.lock");
    this.#file = isForUv && project.hasFile("uv.lock") ? "uv.lock" : listed ?? (isForUv ? "pyproject.toml" : undefined);
    const table = this.#valueIn("pyproject.toml", "tool.poetry.dependencies") ?? this.#valueIn("Pipfile", "packages");
    if (listed !== undefined && listed === this.#file) this.#requirements = this.#linesOf(listed, new Set());
    else if (Array.isArray(standard)) this.#requirements = standard.map(String);
    else this.#requirements = Object.entries(table ?? {}).filter(([name]) => name !== "python").map(requirementOf);
  }

  /** Whether the project lists a package. */
  has(name: string): boolean {
    return this.#requirements.some((line) => nameOf(line) === name);
  }

  /** The commands that install the dependencies and `further` packages for a node's platform and Python. */
  build(further: readonly string[], line: string): Command[] {
    // uWSGI has no wheels and needs a compiler, so it is left out if another server runs the site.
    const unused = when(this.has("uwsgi") && !line.includes("uwsgi"), "uwsgi");
    const exported = `${BUILD_FOLDER}/requirements.txt`;
    const file = this.#file === "uv.lock" ? exported : this.#file;
    const missing = further.filter((line) => !this.has(nameOf(line)));
    if (missing.length === 0 && this.#requirements.every((line) => /^\s*(?:#|$)/.test(line))) return [];
    const listed = file === undefined ? this.#locked().filter((one) => !unused.includes(nameOf(one))) : ["-r", file];
    const wanted = [...listed, ...missing];
    const install = ["pip", "install", ...wanted, `--target=${PACKAGES_FOLDER}`, "--python-version={python}"];
    if (this.installer === "pip") return [["python3", "-m", ...install, "--no-compile"]];
    return [
      ...when(file === exported, [
        "uv",
        "export",
        "-q",
        "--frozen",
        "--no-dev",
        "--no-emit-project",
        ...unused.map((name) => `--no-emit-package=${name}`),
        "-o",
        exported,
      ]),
      ["uv", ...install, "--python-platform={python_platform}"],
    ];
  }

  /** The user's remaining work on the dependencies. */
  todos(): Todo[] {
    const version = this.#valueIn("pyproject.toml", "project.requires-python");
    return [
      ...versionTodos(this.project, "python3", { at: "pyproject.toml", version }),
      ...when(this.#file === undefined && this.#requirements.length > 0, {
        text:
          `${this.installer} cannot read this project's list of dependencies, so [cell] build repeats it. Keep both up to date.`,
        isEssential: false,
      }),
      ...when(this.has("psycopg2"), {
        text: "psycopg2 has no wheels for Linux. Depend on psycopg2-binary instead.",
        isEssential: true,
      }),
    ];
  }

  /** The requirements, each with its version from the lock file if that has exactly one. */
  #locked(): string[] {
    const locked = ["uv.lock", "poetry.lock"].flatMap((file) => this.#valueIn(file, "package")).filter(isTable);
    return this.#requirements.map((line) => {
      const found = locked.filter(({ name }) => name === nameOf(line));
      if (found.length !== 1 || line.includes("@")) return line;
      return line.replace(/^([\w.-]+(?:\[.*?\])?)[^;]*/, `$1==${found[0]!["version"]}`);
    });
  }

  #linesOf(file: string, seen: Set<string>): string[] {
    if (seen.has(file)) return [];
    seen.add(file);
    return (this.project.text(file) ?? "").split("\n").flatMap((line) => {
      const included = /^-r\s*(\S+)/.exec(line)?.[1];
      return included === undefined ? line : this.#linesOf(join(dirname(file), included), seen);
    });
  }

  #valueIn(file: string, path: string): unknown {
    const text = this.project.text(file) ?? "";
    return attempting(`reading ${file}`, "INVALID_ARGUMENT", () => valueAt({ ...parseToml(text) }, path.split(".")));
  }
}

function nameOf(requirement: string): string {
  return /^[\w.-]*/.exec(requirement.trim())![0].toLowerCase().replace(/[_.]/g, "-");
}

/** Translates a dependency of Poetry or Pipenv into pip's syntax. */
function requirementOf([name, value]: [string, unknown]): string {
  const { version, extras, git, path, url, rev, tag, branch } = isTable(value) ? value : { version: value };
  // A private package must not be looked up by its name in the public index.
  if (git !== undefined) return `${name} @ git+${git}@${rev ?? tag ?? branch ?? "HEAD"}`;
  if (path !== undefined || url !== undefined) return String(url ?? `./${path}`);
  const range = (typeof version === "string" ? version : "*").replace(/^\*$/, "").replace(/^(?=\d)/, "==")
    .replace(/^\^((0\.\d+|\d+).*)/, ">=$1,==$2.*").replace(/^~((\d+(?:\.\d+)?).*)/, ">=$1,==$2.*");
  return `${name}${Array.isArray(extras) ? `[${extras.join(",")}]` : ""}${range}`;
}
