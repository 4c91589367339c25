import { expect, test } from "bun:test";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { eachInFolder } from "../base/testing/mod.ts";
import { readApp } from "../project/app/mod.ts";
import { readServiceConfig } from "../package/mod.ts";
import { commandOf } from "./languages/command_line.ts";
import { withAssignedAddress } from "./languages/listen_address.ts";
import { planFiles, ProjectFolder, proposeImport, writeFiles } from "./mod.ts";

type Files = Record<string, string | object>;

let project: ProjectFolder;
eachInFolder((folder) => project = new ProjectFolder(join(folder, "My Shop")));

const LISTEN = "app.listen(process.env.PORT);\n";
const BUILD = { build: "build it" };
/** Makes uv a program of the machine. */
const UV = { "../bin/uv": "" };
const DJANGO = { "manage.py": "", "shop/wsgi.py": "import django", "requirements.txt": "Django" };

/** Imports these files, and checks that the settings load. Returns the settings, followed by the work that is left. */
function imported(files: Files): string {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(project.path, name)), { recursive: true });
    const data = typeof content === "string" || content instanceof Buffer ? content : JSON.stringify(content);
    writeFileSync(join(project.path, name), data, { mode: 0o755 });
  }
  project = new ProjectFolder(project.path);
  using restore = new DisposableStack();
  restore.adopt(process.env["PATH"], (saved) => process.env["PATH"] = saved);
  process.env["PATH"] = join(project.path, "../bin");
  const proposal = proposeImport(project);
  const planned = planFiles(project, proposal);
  writeFiles(project, planned);
  (proposal.files.length > 1 ? readApp : readServiceConfig)(project.path);
  const todos = proposal.todos.map(({ at = "", text, isEssential }) => `${isEssential ? "must" : "may"} ${at} ${text}`);
  return [...planned.map(({ text }) => text.replace(/",\s+"/g, " ")), ...todos].join("\n");
}

test("an import accepts its earlier settings without `disposable`", () => {
  imported({ "public/index.php": "", artisan: "" });
  const earlier = project.text("cell.toml")!.replace(/^# Caches.*\ndisposable = .*\n/m, "");
  expect(earlier).not.toContain("disposable");
  expect(imported({ "cell.toml": earlier })).not.toContain("disposable");
});

test("sources of packages that no build would follow are refused", () => {
  const files = { "pyproject.toml": '[[tool.pdm.source]]\nname = "ours"', "app.py": "app = Flask(__name__)" };
  expect(() => imported(files)).toThrow(/would not follow tool.pdm.source.*exactly one --index-url/);
});

test.each<[string, Files, string[]]>([
  ["Next in a workspace of pnpm", {
    "../pnpm-lock.yaml": "",
    "package.json": { scripts: { ...BUILD, start: "next start -p 4000" }, dependencies: { next: "16" } },
  }, [
    'name = "my-shop"',
    "STANDALONE=true pnpm run build",
    "node .next/standalone/My Shop/server.js",
    'disposable = ["/.next/standalone/My Shop/.next/cache/*"]',
  ]],
  ["Laravel", { "public/index.php": "", artisan: "" }, [
    'disposable = ["/bootstrap/cache/* /storage/framework/cache/* /storage/framework/views/*"]',
  ]],
  ["Symfony", { "public/index.php": "", "symfony.lock": "" }, ['writable = ["var/"]', 'disposable = ["/var/cache/*"]']],
  ["Nuxt", { "package.json": { scripts: BUILD, dependencies: { nuxt: "4" } } }, [
    "cell-addons.mjs .output/server {os}",
  ]],
  ["SvelteKit without its adapter", { "package.json": { devDependencies: { "@sveltejs/kit": "2", vite: "8" } } }, [
    "must  The build makes a server only",
  ]],
  ["Vite with yarn", {
    "package.json": { packageManager: "yarn@1.22.0", scripts: BUILD, devDependencies: { vite: "8" } },
    "vite.config.ts": '// outDir: "old"\nexport default { build: { outDir: "./www" } }',
    "vitest.setup.ts": "",
    "index.html": "",
  }, ["yarn run build", 'static = "www"', 'exclude = ["vitest.setup.ts"]']],
  ["a server that Vite builds", {
    "package.json": { scripts: { ...BUILD, start: "node .output/server/index.mjs" }, devDependencies: { vite: "8" } },
  }, ['files = [".output"]', "\n[cell.http]"]],
  ["Angular", { "package.json": { scripts: { start: "ng serve" } } }, ["must  The command is a development server"]],
  ["NestJS", {
    "package.json": { scripts: { ...BUILD, start: "nest start", "start:prod": "node dist/main" } },
    "src/main.ts": `${LISTEN}join(__dirname, "..", "uploads", "a");\nopen(join(__dirname, "app.db"));`,
  }, ['["node dist/main"]', 'files = ["dist"]', 'writable = ["dist/app.db uploads/"]', "\n[cell.http]"]],
  ["React Router", {
    "package.json": {
      scripts: { build: "react-router build", start: "react-router-serve ./build/server/index.js" },
      devDependencies: { "@react-router/dev": "7", vite: "8" },
    },
  }, ['["react-router-serve ./build/server/index.js"]', 'files = ["build"]', "\n[cell.http]"]],
  ["a start script that builds", {
    "package.json": { scripts: { build: "tsc", prestart: "npm run build", start: "node --env-file=.env out/a.js" } },
  }, ['command = ["node out/a.js"]', 'files = ["out"]']],
  ["a fixed port, a development tool and a file of JSON", {
    "package.json": { scripts: { start: "tsx a.ts" }, devDependencies: { tsx: "4" } },
    "a.ts": 'const F = __dirname + "/a.json";\napp.listen(3000);\nwriteFileSync(F);\nread(__dirname + "/b.json");',
  }, ["must a.ts:2 The port is fixed", '[["npm install --cpu={arch}"]]', 'writable = ["a.json"]']],
  ["Bun", { "package.json": {}, "bun.lock": "", "src/index.ts": "new Hono()" }, ['entry = "src/index.ts"']],
  ["a factory of FastAPI below src, with uv", {
    ...UV,
    "uv.lock": "",
    "pyproject.toml": '[project]\ndependencies = ["fastapi"]',
    "src/shop/api.py": "def make(\n) -> FastAPI:\n    return FastAPI()",
  }, [
    "uv pip install -r uv.lock",
    "install uvicorn --target=.cell-build/added",
    "uvicorn shop.api:make --factory",
    'PYTHONPATH = "src:',
  ]],
  ["Flask with Poetry", {
    "pyproject.toml":
      '[tool.poetry.dependencies]\npython = "^3"\nFlask = "^3"\nrq = { version = "^0.4.1", extras = ["a"] }',
    "poetry.lock": '[[package]]\nname = "flask"\nversion = "3.1.0"',
    "app/__init__.py": "def create_app():\n    app = Flask(__name__)",
    "migrations/alembic.ini": "",
  }, [
    "pip install -r poetry.lock --target",
    "must  The build asks Poetry to export poetry.lock",
    "may  The build adds the newest gunicorn",
    'PYTHONPATH = ".:.cell-build/site-packages:.cell-build/added-packages"',
    "gunicorn app:create_app()",
    "app:create_app db upgrade",
  ]],
  ["Django with an unlocked Pipfile", { "manage.py": "", "shop/wsgi.py": "import django", Pipfile: "[packages]" }, [
    "pip install -r Pipfile.lock",
    "must  The project has no Pipfile.lock",
  ]],
  ["a lock file beside requirements.txt", { ...DJANGO, Pipfile: "", "Pipfile.lock": "" }, ["install -r Pipfile.lock"]],
  ["sources for uv on a machine without it", {
    "pyproject.toml": '[project]\ndependencies = ["house"]\n[tool.uv.sources]\nhouse = { index = "ours" }',
    "app.py": "app = Flask(__name__)",
  }, ["uv pip install -r uv.lock", "must  The build asks uv"]],
  ["a uv.toml", { "pyproject.toml": "[project]", "uv.toml": "", "app.py": "app = Flask(__name__)" }, ["-r uv.lock"]],
  ["Django with WhiteNoise", {
    ...DJANGO,
    "env/pyvenv.cfg": "",
    "shop/settings.py": `BASE_DIR = Path(__file__).resolve().parent.parent\nALLOWED_HOSTS = []\n"WhiteNoiseMiddleware"
"NAME": BASE_DIR / "db.sqlite3"\nMEDIA_ROOT = os.path.join(BASE_DIR, "media")\nSTATIC_ROOT = BASE_DIR / "all"`,
  }, ["--noinput && exec python3 -m gunicorn shop.wsgi", '["db.sqlite3 media/ all/"]', "settings.py:2 Add", '["env"]']],
  ["Django with only ASGI", { "manage.py": "", "shop/asgi.py": "import django" }, [
    "django uvicorn websockets",
    "uvicorn shop.asgi:application --host={host} --port={port}",
  ]],
  ["Django with Channels and static files", {
    ...DJANGO,
    "shop/asgi.py": "import django\napplication = ProtocolTypeRouter({})",
    "shop/settings.py": "django.contrib.staticfiles",
  }, ["from uvicorn import main; main()", "shop.asgi:application"]],
  ["a package manager in devEngines, and a version of Node", {
    "package.json": { scripts: BUILD, devEngines: { packageManager: [{ name: "pnpm" }] }, engines: { node: "23" } },
    "index.js": LISTEN,
  }, ["pnpm run build", "may package.json The project asks for node 23"]],
  ["a pnpm without --cpu", {
    "package.json": { packageManager: "pnpm@9.0.0+sha512.ab", dependencies: { express: "5" } },
    "index.js": LISTEN,
  }, ['["env npm_config_cpu={arch} pnpm install --prod"]']],
  ["a version of Python", { ...DJANGO, ".python-version": "# Ours\n3.13\n" }, ["asks for python3 3.13"]],
  ["a Procfile that leaves web to the start script", {
    "package.json": { scripts: { start: "node index.js" } },
    "index.js": LISTEN,
    "Procfile": "worker: node jobs.js",
  }, ["may Procfile No process is named web"]],
  ["a Procfile that Notepad has named", { ...DJANGO, "Procfile.txt": "jobs: celery worker" }, ['name = "jobs"']],
  ["Go below cmd", {
    "go.mod": "module example.com/shop",
    "cmd/admin/main.go": "package main",
    "cmd/shopd/main.go": 'package main\nflag.String("addr", ":4000", "")\nhttp.ListenAndServe(*addr, nil)',
  }, ["bin/ ./cmd/shopd", ".cell-build/bin/shopd -addr={host}:{port}", "only cmd/shopd runs"]],
  ["PHP below public", { "public/index.php": 'new PDO("sqlite:" . dirname(__DIR__) . "/app.db");' }, [
    "-t public",
    'writable = ["app.db"]',
  ]],
  ["PHP that would serve its database", { "index.php": '__DIR__ . "/app.db"' }, [
    "['/', 'rest', '^app\\\\.db(?:-\\\\w+)?$', false]",
  ]],
  ["PHP that would serve the dot files of its project", { "index.php": "" }, ["-t . cell-router.php"]],
  ["PHP that closes folders with .htaccess", {
    "index.php": "$lang['btn_upload'] = 'Upload';",
    "data/.htaccess": "<IfModule mod_authz_core.c>\n  Require all denied\n</IfModule>",
    "vendor/ann's/.htaccess": Buffer.from("# f\xfcr alle\r\ndeny from all\r\n", "latin1"),
    "admin/.htaccess": "Require valid-user",
    "images/.htaccess": "<Files *.php>\nDeny from all\n</Files>",
    "lib/.htaccess": "Deny from all",
    "lib/css/.htaccess": "Allow from all",
  }, [
    "display_errors=0",
    "-t . cell-router.php",
    "['/vendor/ann\\'s/', 'name', '', false]",
    'writable = ["data/"]',
    "must  cell-router.php closes the folders of admin/.htaccess to all visitors",
  ]],
  ["PHP whose whole site has a login", { "index.php": "", ".htaccess": "AuthType Basic\nRequire valid-user" }, [
    'password = "SITE_PASSWORD"',
  ]],
  ["a prebuilt program whose command names its data", {
    "Procfile": "web: serve site.fossil --data-dir=./mail/ --db-password-file pw --state ../other --store . a.ini",
    "site.fossil": "SQLite format 3\0",
    ...Object.fromEntries(["mail/1", "pw", "../other/1", "a.ini"].map((name) => [name, ""])),
  }, ['writable = ["site.fossil mail/"]', "For copies on others"]],
  ["a program of npm that gets a folder and a port", {
    "package.json": { scripts: { start: "notebook wiki --listen port=8081" } },
    "wiki/pages/Home.md": "",
  }, ["port={port}", "\n[cell.http]", "must  The files in wiki/ are read-only", "For copies on others"]],
  ["PHP with closed folders of settings, caches and code", {
    "index.php": "",
    "conf/local.php": "",
    ...Object.fromEntries(
      ["app/cache", "conf", "data", "inc", "vendor/a/config"].map((name) => [`${name}/.htaccess`, "Deny from all"]),
    ),
  }, ['writable = ["data/"]', "'/conf/'", "must  The files in app/cache/, conf/ are read-only"]],
  ["a program that gets a folder of databases", {
    "Procfile": "web: java -jar h2.jar -baseDir ./db -scripts sql",
    ...Object.fromEntries(["db/shop.mv.db", "db/.gitkeep", "sql/sample.db", "sql/1.sql"].map((name) => [name, ""])),
  }, ['writable = ["db/"]', "must  The files in sql/ are read-only"]],
])("%s", (_, files, expected) => {
  const text = imported(files);
  for (const part of expected) expect(text).toContain(part);
});

test("a Procfile in UTF-16 with CRLF becomes an application, in which only web migrates and listens", () => {
  const lines =
    "\ufeff# All\r\nweb: gunicorn shop.wsgi\r\nmail_jobs: celery worker\r\nrelease: python up.py -p 5432\r\n";
  const text = imported({ ...DJANGO, "Procfile": Buffer.from(lines, "utf16le") });
  expect(text.match(/^(?:name|command|before_release|uses|\[cell\.http).*/gm)).toEqual([
    'name = "my-shop"',
    'name = "web"',
    'command = ["python3 -m gunicorn shop.wsgi --bind={host}:{port}"]',
    'before_release = ["python3 up.py -p 5432"]',
    "[cell.http]",
    'name = "mail-jobs"',
    'uses = ["web"]',
    'command = ["python3 -m celery worker"]',
  ]);
});

test("the names of .env become secrets, and its values go nowhere", () => {
  const text = imported({
    "package.json": "\ufeff{}",
    "index.js": LISTEN,
    ".env": "KEY=s3cret\nPORT=1\nEMPTY=\nVITE_A=1",
  });
  expect(text).toContain('secrets = ["KEY"]');
  expect(text).not.toContain("s3cret");
});

test("the printed commands do not let .env override NODE_ENV", () => {
  imported({ "package.json": {}, "index.js": LISTEN, ".env": "KEY=1\nNODE_ENV=development" });
  expect(proposeImport(project).todos[0]!.lines).toEqual([
    "cell secret set my-shop --env-file .env --new",
    "cell secret rm my-shop NODE_ENV",
  ]);
});

test("an import can be repeated, and writes nothing if a file differs or cannot be written", () => {
  expect(imported({ Procfile: "web: a" })).toBe(imported({}));
  expect(() => imported({ Procfile: "jobs: b\nweb: c" })).toThrow("already exist in cells/web/cell.toml");
  expect(() => imported({})).toThrow("remove those files");
  symlinkSync("nowhere", join(project.path, "cells/mail"));
  expect(() => imported({ Procfile: "web: a\njobs: b\nmail: c" })).toThrow("cells/mail");
  expect(project.list("cells")).toEqual(["mail", "web"]);
});

test.each<[Files, string]>([
  [{ "api/go.mod": "" }, "Import a folder below it: api"],
  [{ "docker/Dockerfile": "FROM a\nCOPY a.ini /", "docker/a.ini": "" }, "Import a folder below it: docker"],
  [{ "package.json": { scripts: { start: 1 }, dependencies: null } }, "found package.json, but no start script"],
  [{ "composer.json": {}, "rector.php": "", "src/index.php": "" }, "found composer.json, but no start script"],
  [{ "package.json": "{" }, "reading package.json"],
  [{ ...DJANGO, "pyproject.toml": "[" }, "reading pyproject.toml"],
  [{ Procfile: "web: a\nworker" }, "Procfile:2: expected NAME: COMMAND"],
  [{ Procfile: "web: '' a" }, "Procfile:1: expected NAME: COMMAND"],
  [{ Procfile: "web: # a" }, "Procfile:1: expected NAME: COMMAND"],
  [{ Procfile: "web: a\0" }, "Procfile:1: expected NAME: COMMAND"],
  [{ Procfile: "a_b: a\na-b: b" }, "Procfile:2: a second process is named a-b"],
])("%j is refused", (files, message) => expect(() => imported(files)).toThrow(message));

test.each([
  ["serve 'a b' --host 0.0.0.0 --port=${PORT:-80}", ["serve", "a b", "--host", "{host}", "--port={port}"]],
  ["PORT=3000 serve -b :8000", ["serve", "-b", "{host}:{port}"]],
  ['wait -p 5432 && A="b c" serve -p 80', ["sh", "-c", 'wait -p 5432 && A="b c" exec serve -p {port}']],
  ['cd "$(a)" && b', ["sh", "-c", 'cd "$(a)" && exec b']],
  ['a "$B && c"', ["sh", "-c", 'exec a "$B && c"']],
  ["A=-x='a b' c", ["sh", "-c", "A=-x='a b' exec c"]],
  ["exec a", ["sh", "-c", "exec a"]],
  ["eval $A", ["sh", "-c", "eval $A"]],
  ["a || b", ["sh", "-c", "a || b"]],
])("the command of %s", (line, words) => expect(commandOf(withAssignedAddress(line))).toEqual(words));

test.each([
  ["a --server-hosts 0.0.0.0:5232", "a --server-hosts {host}:{port}"],
  ["a --redis-addr :6379 --web.listen-address=:9091", "a --redis-addr :6379 --web.listen-address={host}:{port}"],
  ["a serve --http='127.0.0.1:8090'", "a serve --http='{host}:{port}'"],
  ["a -addr :$PORT", "a -addr {host}:{port}"],
  ["java -Ddb.port=5432 -Dserver.port=80 -jar a.jar", "java -Ddb.port=5432 -Dserver.port={port} -jar a.jar"],
  ["uwsgi --listen 1024 --http :8000", "uwsgi --listen 1024 --http {host}:{port}"],
  ["a --httpPort=80", "a --httpPort={port}"],
  ["python3 -m http.server 8000", "python3 -m http.server {port}"],
  ["a --port 80 --http-port 81", "a --port {port} --http-port 81"],
  ["a --server localhost:6379 --addr db:5432 --listen 10.0.0.1 --web 4", undefined],
])("the address in %s", (line, assigned) => expect(withAssignedAddress(line)).toBe(assigned ?? line));

test.each(["wiki/", ""])("TiddlyWiki can change the tiddlers that are shipped in ./%s", (folder) => {
  const text = imported({
    "package.json": { scripts: { start: `tiddlywiki ${folder} --listen port=8081` } },
    [`${folder}tiddlywiki.info`]: {},
    [`${folder}tiddlers/Home.tid`]: "",
    [`${folder}tiddlers/macro.js`]: "",
  });
  expect(text).toContain(`writable = ["${folder}tiddlers/"]`);
  expect(text).not.toContain("read-only");
});

test("the router of PHP closes the folders of a site that is a link", () => {
  mkdirSync(project.path, { recursive: true });
  symlinkSync("site", join(project.path, "public"));
  expect(imported({ "site/index.php": "", "site/conf/.htaccess": "Deny from all" })).toContain(
    "['/conf/', 'name', '', false]",
  );
});

test("a closed data folder of PHP is not writable if it has code or belongs to a library", () => {
  const rules = { "vendor/fonts/data/.htaccess": "Deny from all", "data/.htaccess": "Deny from all" };
  expect(imported({ "index.php": "", "data/scripts/update.php": "", ...rules })).not.toContain("writable");
});

test("a password in a Procfile becomes a variable of the command", () => {
  const text = imported({ Procfile: "web: serve --db-pw hidden 'a b'\nrelease: URL=pg://ann:hidden@db migrate" });
  expect(text).toContain("exec serve --db-pw \\\"${COMMAND_SECRET_1?}\\\" 'a b'");
  expect(text).toContain('secrets = ["COMMAND_SECRET_1"]');
  expect(text).not.toContain("hidden");
});

test("a command with arithmetic keeps its exec", () => {
  expect(imported({ Procfile: "web: exec gunicorn -w $((N + 1)) app", "requirements.txt": "gunicorn" }))
    .toContain("exec python3 -m gunicorn");
});

test("a program is recognized behind exec and quoted variables", () => {
  expect(imported({ Procfile: "web: A='b c' exec gunicorn -w $(nproc) app", "requirements.txt": "gunicorn" }))
    .toContain("A='b c' exec python3 -m gunicorn -w $(nproc) app --bind");
});

test("a Procfile in an unknown language runs in the image of its Dockerfile, behind the entrypoint", () => {
  const text = imported({
    Dockerfile: 'FROM ruby\nEXPOSE 3000\nVOLUME /store\nENTRYPOINT ["/entry"]',
    Procfile: "web: serve -p $PORT\nworker: work\nrelease: migrate",
  });
  expect(text.match(/image = "dockerfile:Dockerfile"/g)).toHaveLength(2);
  expect(text.match(/port = 3000/g)).toHaveLength(1);
  expect(text).toContain('command = ["serve -p {port}"]\n');
  expect(text).toContain('before_release = ["{entrypoint} migrate"]');
  expect(text).toContain("must  Each service has its own /store");
  expect(text).not.toMatch(/no build|no image|writable/);
});

test("a Procfile with only a release keeps the command and the data of its Dockerfile", () => {
  const text = imported({
    Dockerfile: "FROM ruby\nVOLUME /store",
    Procfile: "release: migrate",
    Gemfile: "",
    "package.json": {},
  });
  expect(text).toContain('before_release = ["{entrypoint} migrate"]');
  expect(text).toMatch(/^\[cell.data\]/m);
  expect(text).not.toContain("command =");
});

test("an import writes stay_up", () => {
  expect(imported({ Dockerfile: "FROM ruby\nVOLUME /store" })).toMatch(/^# .*a person takes over\.\nstay_up = true$/m);
});

test("the password of a lone release command becomes a secret", () => {
  const text = imported({ Dockerfile: "FROM ruby", Procfile: "release: migrate --password s3cret-w0rd" });
  expect(text).toContain("must  cell.toml has a variable in place of each password");
  expect(text).not.toContain("s3cret-w0rd");
});

test("a Procfile in a known language needs no image", () => {
  expect(imported({ Dockerfile: "FROM python", Procfile: "web: gunicorn app", "requirements.txt": "gunicorn" }))
    .not.toContain("image =");
});

test.each<[Files, string[]]>([
  [{ "fly.toml": '[deploy]\n  release_command = "migrate"\n[[mounts]]' }, ["fly.toml:3"]],
  [{ "fly.toml": '# release_command = "migrate"' }, []],
  [{ "app.json": { scripts: { dokku: { predeploy: "migrate" } } } }, ["app.json:1"]],
  [{ "app.json": { expo: {} } }, []],
])("the migrations and volumes of another platform are named: %j", (files, places) => {
  expect<string[]>(imported({ Dockerfile: "FROM ruby", ...files }).match(/(?:fly\.toml|app\.json):\d+/g) ?? []).toEqual(
    places,
  );
});
