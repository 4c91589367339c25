import { expect, test } from "bun:test";
import { mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../base/testing/mod.ts";
import { ProjectFolder } from "./proposal/project_folder.ts";
import { writeFiles } from "./write_files.ts";

let folder: string;
eachInFolder((path) => folder = path);

test("no file is written through a link", () => {
  const project = new ProjectFolder(join(folder, "shop"));
  mkdirSync(project.path);
  symlinkSync("..", join(project.path, "cells"));
  expect(() => writeFiles(project, [{ path: "cells/web/cell.toml", text: "", state: "new" }])).toThrow("is a link");
  expect(readdirSync(folder)).toEqual(["shop"]);
});
