import type { ProjectFolder } from "../proposal/mod.ts";
import { commandOf, mapSteps } from "./command_line.ts";
import { PACKAGES_FOLDER, PythonPackages, REQUIREMENTS_FILES } from "./python_packages.ts";
import { findServer } from "./python_servers.ts";
import { type Language, type Recipe, when } from "./recipe.ts";
import { fixedPortTodos, readSources } from "./sources.ts";
import { writtenPaths } from "./written_paths.ts";

const MODULES = /^(?:gunicorn|uvicorn|hypercorn|daphne|celery|flask|fastapi|alembic|streamlit)$/;
const WEB_SERVER = /\b(?:gunicorn|uvicorn|hypercorn|daphne|waitress|fastapi run)\b/;

/** Projects of FastAPI, Flask and Django, and any Python program of a Procfile. */
export const PYTHON: Language = {
  name: "python",
  markers: ["pyproject.toml", ...REQUIREMENTS_FILES, "Pipfile", "manage.py"],
  programs: /\b(?:python[\d.]*|gunicorn|uvicorn|celery) /,
  recipe,
};

function recipe(project: ProjectFolder, given?: string): Recipe | undefined {
  const sources = readSources(project, /\.py$/);
  const server = findServer(project, sources);
  const line = given ?? server?.line;
  if (line === undefined) return undefined;
  const packages = new PythonPackages(project);
  // `django-admin startproject` writes no list of dependencies.
  const needed = [
    ...when(server?.title === "Django", "django"),
    ...when(given === undefined, ...server?.packages ?? []),
  ];
  const build = packages.build(needed);
  const prepare = WEB_SERVER.test(line) ? server?.prepare : undefined;
  const migrate = server?.migrate ?? (project.hasFile("alembic.ini") ? "alembic upgrade head" : undefined);
  const start = withInterpreter(line, packages);
  const root = server?.root ?? (project.hasFolder("src") ? "src" : ".");
  return {
    title: `${server?.title ?? "A Python program"}, with ${packages.installer}`,
    build,
    command: commandOf(prepare === undefined ? start : `${prepare} && ${start}`),
    commandComment: given === undefined ? server?.comment : undefined,
    beforeRelease: migrate === undefined ? undefined : commandOf(withInterpreter(migrate, packages)),
    // The first start compiles all modules, which takes long on a board.
    startTimeout: "2m",
    files: when(build.length > 0, PACKAGES_FOLDER),
    exclude: project.list(".").filter((name) => name === "node_modules" || project.hasFile(`${name}/pyvenv.cfg`)),
    data: writtenPaths(project, sources),
    caches: server?.caches ?? [],
    env: { PYTHONPATH: [...new Set([root, ".", PACKAGES_FOLDER])].join(":"), ...server?.env },
    http: {},
    todos: [
      ...packages.todos(),
      ...server?.todos ?? [],
      ...fixedPortTodos(sources.filter(({ path }) => line.endsWith(` ${path}`)), /\.run\(/, 'int(os.environ["PORT"])'),
    ],
  };
}

/** Runs each installed command with the node's `python3`. The command's own first line names the laptop's. */
function withInterpreter(line: string, packages: PythonPackages): string {
  return mapSteps(line, (written) => {
    const step = written.replace(/^(?:uv|poetry|pipenv) run +/, "").replace(/^python[\d.]* /, "python3 ");
    const word = step.split(" ")[0]!;
    // Gunicorn would listen on all interfaces, and Uvicorn at port 8000.
    const address = { gunicorn: " --bind={host}:{port}", uvicorn: " --port={port}" };
    if ((word === "gunicorn" || word === "uvicorn") && !step.includes("{port}")) {
      return `python3 -m ${step}${address[word]}`;
    }
    if (MODULES.test(word)) return `python3 -m ${step}`;
    if (word.endsWith(".py")) return `python3 ${step}`;
    return /^\w/.test(word) && packages.has(word.split("-")[0]!) ? `python3 ${PACKAGES_FOLDER}/bin/${step}` : step;
  });
}
