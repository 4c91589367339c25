import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { ADDONS_SCRIPT } from "./addons_script.ts";

let cwd: string;
eachInFolder((path) => cwd = path);

test("a built server gets the node's addons, but none from the registry in place of its own", () => {
  const files = {
    [ADDONS_SCRIPT.path]: ADDONS_SCRIPT.text,
    "bin/npm": '#!/bin/sh\nto="$3/node_modules/${4%@*}"; mkdir -p "$to"; : > "$to/${4#*@}-$npm_config_cpu.node"',
    "package.json": '{ "dependencies": { "own": "file:../own" } }',
    "out/node_modules/own/package.json": '{ "name": "own" }',
    "out/node_modules/own/x64.node": "",
    "out/node_modules/.nitro/sql@1/package.json": '{ "name": "sql", "version": "1" }',
    "out/node_modules/.nitro/sql@1/build/x64.node": "",
    "out/node_modules/img/package.json":
      '{ "name": "img", "version": "2", "optionalDependencies": { "@img/x64": "2" } }',
    "out/node_modules/@img/x64/package.json": '{ "name": "@img/x64", "cpu": ["x64"] }',
    "out/node_modules/@img/x64/x64.node": "",
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text, { mode: 0o755 });
  }
  const env = { PATH: `${cwd}/bin:${process.env["PATH"]}`, npm_config_cpu: "arm64" };
  expect(Bun.spawnSync(["node", ADDONS_SCRIPT.path, "out"], { cwd, env }).exitCode).toBe(0);
  const addons = new Bun.Glob("**/*.node").scanSync({ cwd: join(cwd, "out/node_modules"), dot: true });
  expect([...addons].sort()).toEqual([".nitro/sql@1/1-arm64.node", "img/2-arm64.node", "own/x64.node"]);
});
