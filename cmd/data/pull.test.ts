import { afterEach, expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { resolve } from "node:path";
import { eachInHome, rejection } from "../../lib/base/testing/mod.ts";
import { pullCommand } from "./pull.ts";

const startFolder = process.cwd();
eachInHome((folder) => process.chdir(folder));
afterEach(() => {
  process.chdir(startFolder);
  delete process.env["CELL_BACKUP_KEY"];
});

async function failureOf(source: string): Promise<string> {
  return (await rejection(pullCommand().parseAsync([source, "here"], { from: "user" }))).message;
}

test("without an agent, a pull suggests the folder of the same name", async () => {
  expect(await failureOf("notes")).not.toContain("./notes");
  mkdirSync("notes");
  expect(await failureOf("notes")).toContain("write ./notes");
});

test("a pull names the place that has no backup", async () => {
  process.env["CELL_BACKUP_KEY"] = "k".repeat(64);
  mkdirSync("notes");
  expect(await failureOf("./notes")).toBe(`the place has no backup: ${resolve("notes")}`);
});
