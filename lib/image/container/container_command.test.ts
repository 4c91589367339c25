import { expect, test } from "bun:test";
import { containerOptions, fullCommand, withImageEntrypoint } from "./container_command.ts";

test("command replaces Cmd, and entrypoint drops it", () => {
  const config = { entrypoint: ["enter"], cmd: ["serve"] };
  expect(fullCommand(config, undefined, [])).toEqual(["enter", "serve"]);
  expect(fullCommand(config, undefined, ["work"])).toEqual(["enter", "work"]);
  expect(fullCommand(config, ["sh"], [])).toEqual(["sh"]);
  expect(fullCommand(config, [], ["work"])).toEqual(["work"]);
  expect(() => fullCommand(config, [], [])).toThrow("names no program");
});

test("a variable cannot add options to bubblewrap", () => {
  const view = { path: "/view", sharedMemory: "/shm", user: { uid: 1, gid: 1, home: "/" } };
  const described = { view, hostname: "web", workdir: "/", env: { A: "1\0--bind" }, hasMemoryLimit: false };
  expect(() => containerOptions(described)).toThrow("zero byte");
});

test("an entrypoint of one empty word is none", () => {
  expect(fullCommand({ entrypoint: [""], cmd: ["serve", ""] }, undefined, [])).toEqual(["serve", ""]);
});

test("{entrypoint} stands for the image's own, and at the end for its Cmd too", () => {
  const config = { entrypoint: ["enter"], cmd: ["serve"] };
  expect(withImageEntrypoint(config, ["{entrypoint}", "work"])).toEqual(["enter", "work"]);
  expect(withImageEntrypoint(config, ["env", "A=1", "{entrypoint}"])).toEqual(["env", "A=1", "enter", "serve"]);
});
