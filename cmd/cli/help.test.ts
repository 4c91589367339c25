import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { description } from "../../package.json";
import { stdoutStyle } from "../terminal/color.ts";
import { helpText } from "./help.ts";

const [OPENING, ...LINES] = Bun.stripANSI(helpText(stdoutStyle())).split("\n");

test("the help, the README and package.json open with the same sentence", () => {
  expect(OPENING).toBe(description);
  expect(readFileSync(join(import.meta.dir, "../../README.md"), "utf8")).toStartWith(`# Cell\n\n${description}`);
});

test("the help leads with the commands that bring a project to a server", () => {
  expect(LINES.slice(0, 11).map((line) => line.trim().split(" ")[0]).join(" "))
    .toBe("new import dev setup deploy status logs history rollback secret data");
  expect(LINES[11]).toContain("--remote HOST");
});
