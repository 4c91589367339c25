import { expect, spyOn, test } from "bun:test";
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { makeTemporaryFolder } from "../../host/sys/mod.ts";
import { CellError } from "../../base/mod.ts";
import * as git from "./git_output.ts";
import { attribute, authorOf } from "./release_author.ts";

test("the types that a deploy writes are no uncommitted changes, but a new source file is", async () => {
  const cwd = makeTemporaryFolder("cell-author-");
  using _folder = { [Symbol.dispose]: () => rmSync(cwd, { recursive: true }) };
  const env = { PATH: process.env["PATH"], HOME: cwd };
  for (const args of [["init"], ["commit", "--allow-empty", "-m", "Open"]]) {
    Bun.spawnSync(["git", "-c", "user.name=T", "-c", "user.email=t@example.com", ...args], { cwd, env });
  }
  for (const folder of [".", "web"]) await Bun.write(join(cwd, folder, ".cell/types/cell.d.ts"), "");
  expect((await authorOf(join(cwd, "web"))).commit).toMatchObject({ subject: "Open", isDirty: false });
  await Bun.write(join(cwd, "web/index.ts"), "");
  expect((await authorOf(join(cwd, "web"))).commit?.isDirty).toBe(true);
});

test("the services of one wave share the questions to git", async () => {
  const cwd = makeTemporaryFolder("cell-author-");
  using _folder = { [Symbol.dispose]: () => rmSync(cwd, { recursive: true }) };
  mkdirSync(join(cwd, ".git"));
  using gitOutput = spyOn(git, "gitOutput").mockResolvedValue("abc\nOpen");
  const authors = await Promise.all(["web", "api", "db"].map((name) => authorOf(join(cwd, name))));
  expect(authors.map(({ commit }) => commit?.subject)).toEqual(["Open", "Open", "Open"]);
  expect(gitOutput.mock.calls.map(([, [command]]) => command)).toEqual(["log", "status"]);
});

test("a change without a release has a user too", async () => {
  const calls: unknown[] = [];
  const agent = { attributeRelease: (...args: unknown[]) => Promise.resolve(void calls.push(args)) };
  await attribute({ agent, emit() {} }, { service: "web" });
  expect(calls).toEqual([["web", 0, { user: expect.any(String) }]]);
});

test("an agent's failure is only a warning", async () => {
  const events: unknown[] = [];
  const agent = { attributeRelease: () => Promise.reject(new CellError("INTERNAL", "no")) };
  await attribute({ agent, emit: (event) => void events.push(event) }, { service: "web" });
  expect(events).toHaveLength(1);
});
