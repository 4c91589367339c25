import { expect, test } from "bun:test";
import { mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { lacksTools } from "../../base/testing/mod.ts";
import { planFiles, ProjectFolder, proposeImport, writeFiles } from "../../import/mod.ts";
import { ruleOf } from "../../service/findings/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { plan } from "../mod.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { compareWithImport } from "./stale_import.ts";

const COMPOSE = "services:\n  web:\n    image: site:1\n    environment: { MODE: fast }\n  jobs:\n    image: jobs:1\n";
const WEB = "cells/web/cell.toml";

/** An imported project, whose user has changed a setting in a cell.toml. */
class Project extends TestHome {
  readonly root = join(this.folder, "shop");
  #seconds = Date.now() / 1000;

  constructor() {
    super();
    this.write("shop/compose.yaml", COMPOSE);
    const project = new ProjectFolder(this.root);
    writeFiles(project, planFiles(project, proposeImport(project)));
    this.edit(WEB, (text) => `${text}\n[cell.biology]\nmin_replicas = 2\n`);
  }

  /** Changes a file, later than all others. */
  edit(path: string, change: (text: string) => string): void {
    const file = join(this.root, path);
    writeFileSync(file, change(readFileSync(file, { encoding: "utf8", flag: "a+" })));
    this.#seconds += 10;
    utimesSync(file, this.#seconds, this.#seconds);
  }

  commit(): void {
    const git = ["git", "-c", "user.name=ann", "-c", "user.email=ann@example.test"];
    for (const args of [["init"], ["add", "."], ["commit", "-m", "change"]]) {
      expect(Bun.spawnSync([...git, ...args], { cwd: this.root }).exitCode).toBe(0);
    }
  }

  async warnings(): Promise<string> {
    return (await compareWithImport(this.root)).warnings.join("\n");
  }
}

test.each<[string, (text: string) => string]>([
  ["compose.yaml", (text) => text.replace("site:1", "site:2")],
  ["compose.yaml", (text) => text.replace("MODE: fast", "")],
])("a change of %s is reported until a cell.toml follows it", async (path, change) => {
  await using project = new Project();
  expect(await project.warnings()).toBe("");
  project.edit(path, change);
  expect(await project.warnings()).toMatch(new RegExp(`${path} changed after the import.*${WEB}`));
  project.edit(WEB, (text) => text);
  expect(await project.warnings()).toBe("");
});

test("a new service is reported, but none that the user has removed, or of a project that was never imported", async () => {
  await using project = new Project();
  rmSync(join(project.root, "cells/jobs"), { recursive: true });
  expect(await project.warnings()).toBe("");
  project.edit("compose.yaml", (text) => text.replace("services:\n", "services:\n  mail:\n    image: mail\n"));
  expect(await project.warnings()).toMatch(/has a service that is not deployed.*cells\/mail\/cell.toml/);
  expect(await project.warnings()).not.toContain("cells/jobs");
  project.edit("cell.toml", (text) => `${text}# Imported services: mail\n`);
  expect(await project.warnings()).toBe("");
  rmSync(join(project.root, "cells"), { recursive: true });
  expect(await project.warnings()).toBe("");
});

test("a change of the program beside an imported Compose file is not reported", async () => {
  await using project = new Project();
  project.edit(WEB, (text) => text.replace("fast", "slow"));
  project.edit("package.json", () => '{ "scripts": { "start": "node a.js" } }');
  project.edit("a.js", () => "");
  expect(await project.warnings()).toBe("");
});

test("a workspace package that became a dependency after the import is reported until the build has it", async () => {
  await using home = new TestHome();
  const api = { name: "api", scripts: { start: "node a.js" } };
  home.write("shop/package.json", JSON.stringify({ workspaces: ["*"] }));
  home.write("shop/words/package.json", JSON.stringify({ name: "words", scripts: { build: "tsc" } }));
  home.write("shop/api/package.json", JSON.stringify(api));
  const project = new ProjectFolder(join(home.folder, "shop/api"));
  const importAnew = (): void => {
    rmSync(join(project.path, "cell.toml"), { force: true });
    writeFiles(project, planFiles(project, proposeImport(project)));
  };
  importAnew();
  home.write("shop/api/package.json", JSON.stringify({ ...api, dependencies: { words: "*" } }));
  expect((await compareWithImport(project.path)).warnings.join()).toContain("workspace package ../words");
  importAnew();
  expect((await compareWithImport(project.path)).warnings).toEqual([]);
});

test.skipIf(lacksTools("git"))("commits decide, and not the times that a clone gives its files", async () => {
  await using project = new Project();
  project.commit();
  project.edit("compose.yaml", (text) => text);
  expect(await project.warnings()).toBe("");
  project.edit("compose.yaml", (text) => text.replace("site:1", "site:2"));
  project.commit();
  project.edit(WEB, (text) => text);
  expect(await project.warnings()).toContain("compose.yaml changed after the import");
});

test.each<[string, string, string[]]>([
  [".env", "MODE=fast", []],
  [".env", "OTHER=1", ["env-file-unread"]],
  ["jobs/.env", "MODE=fast", ["env-file-unread"]],
  ["jobs/admin/cell.toml", "[cell]", ["config-ignored"]],
  ["jobs/dist/cell.toml", '[cell]\ncommand = ["true"]\n', []],
])("an application with %s of %p gets the findings %p", async (path, text, codes) => {
  await using cluster = new FakeCluster();
  const subject = cluster.app({ web: '[cell.env]\nMODE = "fast"', jobs: "" });
  mkdirSync(dirname(join(cluster.appFolder, path)), { recursive: true });
  writeFileSync(join(cluster.appFolder, path), text);
  await using planned = await plan(cluster.context, subject, {});
  expect<string[]>(planned.findings.map(({ code }) => code).filter((code) => ruleOf({ code }).severity === "warning"))
    .toEqual(codes);
});
