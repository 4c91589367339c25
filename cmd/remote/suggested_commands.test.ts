import { expect, test } from "bun:test";
import { suggestsWithoutRemote } from "./suggested_commands.ts";

test.each([
  ["web stays stopped. cell restart web starts it", true],
  ["Run \x1b[1mcell restart\x1b[0m web", true],
  ["`cell restart web`, or see `cell restart --help`", true],
  ["Run cell restart. For another machine, add --remote USER@HOST", true],
  ["cell restart . --remote vps", false],
  ["See `cell restart --help`.", false],
  ["On that machine: sudo cell restart web", false],
  ["run on the other machine within 1 h: cell join TOKEN", false],
  ["Upgrade cell on vps", false],
])("%j needs a reminder of --remote: %p", (text, isNeeded) => {
  expect(suggestsWithoutRemote(text, ["join", "restart"])).toBe(isNeeded);
});

test("a script's stderr gets no reminder", () => {
  const script = `import { remindOfRemote } from "./suggested_commands.ts"; import { say } from "../terminal/stderr.ts";
    remindOfRemote("vps", ["up"]); say("Run cell up")`;
  const { stderr } = Bun.spawnSync([process.execPath, "-e", script], { cwd: import.meta.dir });
  expect(stderr.toString()).toBe("Run cell up\n");
});
