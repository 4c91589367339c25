import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { ProjectFolder } from "../proposal/mod.ts";
import { PYTHON } from "./python.ts";
import type { Recipe } from "./recipe.ts";

let project: ProjectFolder;
eachInFolder((folder) => project = new ProjectFolder(join(folder, "shop")));

const DJANGO = { "manage.py": "", "shop/wsgi.py": "import django" };
const STREAMLIT = "import streamlit as st";

function recipeOf(files: Record<string, string>, line?: string): Recipe {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(project.path, name)), { recursive: true });
    writeFileSync(join(project.path, name), text);
  }
  return PYTHON.recipe(new ProjectFolder(project.path), line)!;
}

function linesOf({ todos = [] }: Recipe): string[] {
  return todos.flatMap(({ lines = [] }) => lines);
}

test.each([
  [{ "charts.py": STREAMLIT, "streamlit_app.py": STREAMLIT }, "streamlit_app.py"],
  [{ "charts.py": STREAMLIT, "My Site.py": STREAMLIT, "pages/app.py": STREAMLIT }, "My Site.py"],
  [{ "charts.py": STREAMLIT, "ui/start.py": `${STREAMLIT}\nst.navigation([])` }, "ui/start.py"],
  [{ "charts.py": STREAMLIT, "🏠_Home.py": `${STREAMLIT}\nst.title("Shop")` }, "🏠_Home.py"],
  [{ "app.py": `${STREAMLIT}\nmain()`, "charts.py": `${STREAMLIT}\nst.title("Shop")` }, "app.py"],
  [{ "charts.py": STREAMLIT, "site.py": `${STREAMLIT}\nif __name__ == "__main__": show()` }, "site.py"],
])("Streamlit runs the main script of %j", (files, script) => {
  const { command, build } = recipeOf(files);
  expect(command!.slice(2, 7)).toEqual(["streamlit", "run", script, "--server.address={host}", "--server.port={port}"]);
  expect(build![0]).toContain("streamlit");
});

test("a line that runs Streamlit keeps its own options, and the arguments of its script", () => {
  expect(recipeOf({}, "streamlit run a.py --server.port {port} -- --fast").command!.join(" "))
    .toMatch(/a\.py --server\.port \{port\} --server\.address=\{host\} \S+ \S+ -- --fast$/);
});

const PINNED = { "requirements.txt": "Django==5.1.6\npsycopg2-binary==2.9.10" };

test.each<[Record<string, string>, string, string, boolean]>([
  [{ "docker/Dockerfile": "FROM python:3.14.1-slim AS build" }, "docker/Dockerfile", "python3 3.14.1.", false],
  [{ "requirements.txt": "Django[argon2]==6.1" }, "requirements.txt", "Django 6 needs python3 3.12 or later", true],
  [{ ...PINNED, dockerfile: "FROM python:3.8" }, "dockerfile", "install python3.8 there", true],
  [{ ...PINNED, ".python-version": "3.12.1" }, ".python-version", "install python3.12 there", true],
  [
    { ...PINNED, ".devcontainer/Dockerfile": "FROM example.com/devcontainers/python:1-3.11-bookworm" },
    ".devcontainer/Dockerfile",
    "install python3.11 there",
    true,
  ],
  [
    { ...PINNED, ".devcontainer/devcontainer.json": '{ "image": "example.com/devcontainers/python:3.12" }' },
    ".devcontainer/devcontainer.json",
    "install python3.12 there",
    true,
  ],
])("the version of Python that %j implies is named", (files, at, text, isEssential) => {
  expect(recipeOf({ ...DJANGO, ...files }).todos).toContainEqual({
    at,
    text: expect.stringContaining(text),
    isEssential,
  });
});

test("an entry that computes the module of Django's settings runs before they are read", () => {
  const entry = 'import django\nos.environ.setdefault("DJANGO_SETTINGS_MODULE", chosen)';
  const files = { ...DJANGO, "shop/wsgi.py": entry, "shop/settings.py": '"django.contrib.staticfiles"' };
  expect(recipeOf(files).command![2]).toStartWith("import sys, shop.wsgi; del sys.modules['shop.wsgi']; from django");
});

test("a list of Django's hosts in a branch of the settings is named", () => {
  const settings = 'if ON_HEROKU:\n    ALLOWED_HOSTS = ["*"]\nelse:\n    ALLOWED_HOSTS = [".localhost"]';
  expect(recipeOf({ ...DJANGO, "shop/settings.py": settings }).todos)
    .toContainEqual(expect.objectContaining({ at: "shop/settings.py:4" }));
});

test("a list of Django's hosts that a branch computes is not named", () => {
  const { todos } = recipeOf({ ...DJANGO, "shop/settings.py": "if SITE:\n    ALLOWED_HOSTS = [SITE.hostname]" });
  expect(JSON.stringify(todos)).not.toContain("ALLOWED_HOSTS");
});

test("Streamlit beside another application is named as left out", () => {
  const { todos } = recipeOf({ "api.py": "app = FastAPI()", "ui.py": STREAMLIT });
  expect(todos).toContainEqual(expect.objectContaining({ at: "ui.py:1", isEssential: true }));
});

test.each([
  ["SECRET_KEY = os.environ.get('SECRET_KEY') or 'guess'", ["cell secret set shop SECRET_KEY --new"]],
  ['app.config["SECRET_KEY"] = os.getenv("APP_KEY", "dev")', ["cell secret set shop APP_KEY --new"]],
  ['app.secret_key = os.environ["KEY"]', ["cell secret set shop KEY --new"]],
  ['STRIPE_SECRET_KEY = os.environ["STRIPE"]', []],
])("Flask with %s", (line, steps) => {
  expect(linesOf(recipeOf({ "app.py": `app = Flask(__name__)\n${line}` }))).toEqual(steps);
});

test("Django with its settings in variables, compressed files and background processes", () => {
  const recipe = recipeOf({
    ...DJANGO,
    "shop/settings.py": `SECRET_KEY = envsecret("SECRET_KEY", "-")\nDEBUG = envbool("DEBUG", "True")
SITE_ROOT = os.getenv("SITE_ROOT", "http://localhost:8000")\nif v := os.getenv("ALLOWED_HOSTS"): pass
STATIC_ROOT = BASE_DIR / "collected"\nCOMPRESS_OFFLINE = True`,
    "docker/uwsgi.ini": "attach-daemon = ./manage.py alerts\nattach-daemon = ./manage.py smtpd --port %(_)",
  });
  expect(recipe.env).toMatchObject({ DEBUG: "False" });
  expect(recipe.command!.at(-1)).toContain("compress --force && exec");
  expect(linesOf(recipe)).toEqual([
    'ALLOWED_HOSTS = "example.com"',
    'SITE_ROOT = "https://example.com"',
    "cell secret set shop SECRET_KEY --new",
    "python3 manage.py alerts",
  ]);
});

test("Django with settings for production, built assets, a folder of data and a start script", () => {
  const recipe = recipeOf({
    ...DJANGO,
    "pyproject.toml": '[project]\ndependencies = ["django", "uwsgi"]',
    "poetry.lock": "",
    "uwsgi.ini": "env = DJANGO_SETTINGS_MODULE=shop.settings.prod",
    "shop/settings/dev.py": "DEBUG = True",
    "shop/settings/prod.py": '"NAME": os.path.join(BASE_DIR, "data", "db.sqlite3")',
    "shop/static/logo.svg": "",
    "package.json": '{"scripts": {"build": "rollup -c"}}',
    "bootstrap.sh": "python manage.py make_key\r\npython manage.py migrate\r\npython manage.py flush\r\n",
  });
  expect(recipe).toMatchObject({
    env: { DJANGO_SETTINGS_MODULE: "shop.settings.prod" },
    data: ["data/"],
    files: [".cell-build/site-packages", ".cell-build/added-packages", "shop/static"],
  });
  expect(recipe.build![1]).toEqual(["npm", "run", "build"]);
  expect(recipe.build!.flat()).toContain("--no-emit-package=uwsgi");
  expect(JSON.stringify(recipe.todos)).not.toContain("DEBUG");
  expect(linesOf(recipe).slice(-2)).toEqual(["cell exec shop -- python3 manage.py make_key", "cell restart shop"]);
});

test("Django whose settings have a branch for production", () => {
  const recipeWith = (condition: string) =>
    recipeOf({ ...DJANGO, "shop/settings.py": `if not ${condition}:\n    DEBUG = True` });
  expect(recipeWith('os.environ.get("IN_PRODUCTION")').env).toMatchObject({ IN_PRODUCTION: "True" });
  expect(recipeWith('os.environ.get("PRODUCTION_HOST")').env).not.toHaveProperty("PRODUCTION_HOST");
  expect(JSON.stringify(recipeWith("is_live").todos)).toContain("DEBUG = False");
});

const FLASK = "from flask import Flask\napp = Flask(__name__)\n";
const SCRIPT = 'if __name__ == "__main__":\n    init_db()\n    app.run()';

test.each<[string, Record<string, string>, string | undefined]>([
  ["models", { "app.py": `${FLASK}db = SQLAlchemy(app)` }, ".create_all()"],
  [
    "models without a revision",
    { "app.py": `${FLASK}db = SQLAlchemy()`, "migrations/alembic.ini": "" },
    ".create_all()",
  ],
  ["revisions", {
    "app.py": `${FLASK}db = SQLAlchemy()`,
    "migrations/alembic.ini": "",
    "migrations/versions/a.py": "",
  }, "db upgrade"],
  ["a function that only the script calls", { "app.py": FLASK + SCRIPT }, "m.init_db()"],
  ["a function that may delete rows", { "app.py": `${FLASK}run("DROP TABLE a")\n${SCRIPT}` }, undefined],
  ["a script of SQL that deletes rows", { "app.py": FLASK + SCRIPT, "schema.sql": "drop table a" }, undefined],
])("the release of Flask with %s", (_, files, part) => {
  expect(recipeOf(files).beforeRelease?.join(" ")).toEqual(part && expect.stringContaining(part));
});

test("Django's models without migrations get a step, and its images get Pillow", () => {
  const models = "class Item(models.Model):\n    photo = models.ImageField()";
  const recipe = recipeOf({ ...DJANGO, "a/models.py": models, "b/models.py": models, "b/migrations/0001.py": "" });
  expect(linesOf(recipe)).toContain("python3 manage.py makemigrations a");
  expect(recipe.build!.flat()).toContain("pillow");
});

test("an abstract model hides no other model from the step for migrations", () => {
  const base = "class Base(models.Model):\n    class Meta:\n        abstract = True\n";
  const recipe = recipeOf({ ...DJANGO, "a/models.py": `${base}class Item(Base):\n    pass`, "b/models.py": base });
  expect(linesOf(recipe)).toContain("python3 manage.py makemigrations a");
});

test("a step removes the requirements that only fit the machine on which they were frozen", () => {
  const requirements = 'backports.zoneinfo==0.2.1\npkg_resources==0.0.0\npywin32==306; sys_platform == "win32"';
  expect(recipeOf({ ...DJANGO, "requirements.txt": requirements }).todos!.map(({ text }) => text))
    .toContainEqual(expect.stringMatching(/Remove them: backports-zoneinfo, pkg-resources$/));
});

test.each<[Record<string, string>, string | undefined]>([
  [{ "requirements.txt": "Django==3.2.5" }, "python3.9"],
  [{ "requirements.txt": "Django>=3.2" }, undefined],
  [{ "requirements.txt": "Django==3.2.5", ".python-version": "3.8" }, "python3.8"],
  [
    { "pyproject.toml": '[project]\nrequires-python = ">=3.12"', "uv.lock": 'name = "django"\nversion = "4.2.1"' },
    "python3.12",
  ],
])("the pins of %j name the Python of their time", (files, python) => {
  const named = recipeOf({ ...DJANGO, ...files }).todos!.flatMap(({ text }) =>
    /install (python\S+)/.exec(text)?.[1] ?? []
  );
  expect(named).toEqual(python === undefined ? [] : [python]);
});
