/**
 * Projects of real frameworks go through `cell import` and `cell deploy . --remote` without an edit.
 *
 * @network the builds install packages
 * @not in CI
 */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { existsSync, realpathSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import { lacksTools, skipsWithout } from "../../../lib/base/testing/mod.ts";
import { TestGateway } from "../../gateway/test_gateway.ts";
import { run } from "../../harness/install_tool.ts";
import { ClusterNode, CommandMachine, lacksSsh, SshServer, until } from "../../harness/mod.ts";
import { installedFolder } from "./projects_folder.ts";

const EXPRESS = {
  "package.json": JSON.stringify({
    scripts: { start: "node index.js" },
    dependencies: { "express": "5.3.0", "better-sqlite3": "13.3.0" },
  }),
  "index.js": `const db = require("better-sqlite3")(require("path").join(__dirname, "visits.db"));
db.exec("create table if not exists visits (at)");
require("express")().get("/visit", (_, response) => {
  response.send("visit " + db.prepare("insert into visits values (1)").run().lastInsertRowid);
}).listen(process.env.PORT, process.env.HOST);`,
};
const NEXT_EXPRESS = { ...EXPRESS, "index.js": EXPRESS["index.js"].replace('"visit "', '"guest "') };
const GO = {
  "go.mod": "module example.com/hello\n\ngo 1.27\n",
  "cmd/server/main.go": `package main
import ("net/http"; "os")
func main() {
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { w.Write([]byte("Go")) })
	http.ListenAndServe(os.Getenv("HOST")+":"+os.Getenv("PORT"), nil)
}`,
};
const PROCFILE = {
  "Procfile": "web: gunicorn app:app\r\nworker: python jobs.py\r\nrelease: python migrate.py\r\n",
  "requirements.txt": "flask==3.1.3\ngunicorn==27.0.1\n",
  "app.py": `import flask\napp = flask.Flask(__name__)\napp.get("/")(lambda: open("schema").read())\n`,
  "jobs.py": `import app, signal\nprint("working for", app.app.name)\nsignal.pause()\n`,
  "migrate.py": `open("schema", "a").write("migrated;")\n`,
};

function lacksProject(name: string): boolean {
  return !existsSync(installedFolder(name)) && skipsWithout(name);
}

setDefaultTimeout(10 * MINUTE);

describe.skipIf(process.geteuid?.() !== 0 || lacksSsh() || lacksTools("unshare"))("an imported project", () => {
  const cleanup = new AsyncDisposableStack();
  let vps: ClusterNode, laptop: CommandMachine, ssh: SshServer, gateway: TestGateway;

  beforeAll(async () => {
    laptop = cleanup.use(new CommandMachine());
    // The latest frameworks need newer interpreters than the distribution's.
    const python = await run(["python3", "-c", "import sys; print(sys.executable, end='')"], laptop.folder);
    const PATH = [dirname(python), dirname(Bun.which("node")!), "/usr/bin", "/bin"].join(":");
    vps = cleanup.use(new ClusterNode("vps", { env: { PATH } }));
    const hide = [laptop.folder, installedFolder(".")].map((folder) => `mount -t tmpfs none "${folder}"`);
    vps.command = ["unshare", "--mount", "sh", "-ec", `${hide.join("; ")}; exec "$@"`, "sh", ...vps.command];
    ssh = cleanup.use(SshServer.of(vps));
    await vps.up();
    gateway = await TestGateway.start(vps);
  });
  afterAll(() => cleanup.disposeAsync());

  /** Imports and deploys the generated project `name`, if there is one, with further files. */
  async function deploy(name: string, files: Record<string, string> = {}): Promise<void> {
    const generated = installedFolder(`${name}/site`);
    const cwd = join(laptop.folder, name);
    if (existsSync(generated)) await run(["cp", "-a", generated, cwd], laptop.folder);
    for (const [path, text] of Object.entries(files)) laptop.write(`${name}/${path}`, text);
    const env = {
      // The package managers need the user's mirrors and caches.
      ...process.env,
      // The test runner sets "test", with which bundlers build for development.
      NODE_ENV: "",
      CELL_HOME: laptop.home,
      PATH: existsSync(join(cwd, "uv.lock")) ? `${ssh.env.PATH}:${installedFolder("uv/bin")}` : ssh.env.PATH,
      NEXT_TELEMETRY_DISABLED: "1",
      DO_NOT_TRACK: "1",
      ASTRO_TELEMETRY_DISABLED: "1",
      NUXT_TELEMETRY_DISABLED: "1",
      // Otherwise node-gyp downloads the headers of Node.
      npm_config_nodedir: join(realpathSync(Bun.which("node")!), "../.."),
    };
    for (const args of [["import"], ["deploy", ".", "--remote", "vps", "--observe", "0s"]]) {
      const { exit, stderr } = await laptop.cell(args, { cwd, env });
      expect(exit, stderr).toBe(0);
    }
    rmSync(cwd, { recursive: true });
  }

  async function page(service: string, path = "/"): Promise<string> {
    const response = await gateway.fetch(path, { headers: { host: `${service}.localhost`, accept: "text/html" } });
    const text = await response.text();
    expect(response.status, text).toBe(200);
    return text;
  }

  for (
    const [name, text] of [["vite", 'id="root"'], ["sveltekit", "SvelteKit"], ["nuxt", "<h1>Nuxt"], [
      "next",
      "Hello",
    ]] as const
  ) {
    test.skipIf(lacksProject(name))(`of ${name} serves its page and its script`, async () => {
      await deploy(name);
      const html = await page(name);
      expect(html).toContain(text);
      expect(await page(name, /"\.?(\/[^"]+\.js)"/.exec(html)![1])).not.toStartWith("<");
    });
  }

  test.skipIf(lacksProject("astro"))("of astro serves its page", async () => {
    await deploy("astro");
    expect(await page("astro")).toContain("<h1>Astro");
  });

  test.skipIf(lacksProject("fastapi"))("of fastapi runs with the wheels of its lock file", async () => {
    await deploy("fastapi");
    expect(await page("fastapi")).toBe('"FastAPI"');
  });

  test.skipIf(lacksProject("django"))("of django is migrated, and serves its static files", async () => {
    await deploy("django");
    expect(await page("django", "/admin/login/")).toContain("Django administration");
    expect(await page("django", "/static/admin/css/base.css")).toContain("DJANGO Admin styles");
    expect((await vps.ok(["exec", "django", "--", "python3", "manage.py", "showmigrations"])).stdout).toContain(
      "[X] 0001",
    );
  });

  test.skipIf(lacksTools("npm"))("of express keeps its database in the next release", async () => {
    await deploy("express", EXPRESS);
    expect(await page("express", "/visit")).toBe("visit 1");
    await deploy("express", NEXT_EXPRESS);
    expect(await page("express", "/visit")).toBe("guest 2");
  });

  test.skipIf(lacksTools("go"))("of go is built from cmd", async () => {
    await deploy("go", GO);
    expect(await page("go")).toBe("Go");
  });

  test.skipIf(lacksTools("pip"))("with a Procfile runs its release command once, and both processes", async () => {
    await deploy("heroku", PROCFILE);
    expect(await page("web")).toBe("migrated;");
    await until(async () => (await vps.ok(["logs", "worker"])).stdout.includes("working for app"), "the worker's line");
  });
});
