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
  ["Upgrade cell on vps", false],
])("%j needs a reminder of --remote: %p", (text, isNeeded) => {
  expect(suggestsWithoutRemote(text, ["restart"])).toBe(isNeeded);
});
