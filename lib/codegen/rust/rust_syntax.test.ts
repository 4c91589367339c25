import { expect, test } from "bun:test";
import { lines } from "../model/source_lines.ts";
import { documented } from "./rust_syntax.ts";

test.each([
  ["Prose with `code`.\n\n- and a list", "Prose with `code`.\n\n- and a list"],
  ["Adds.\n```\nrun();\n```", "Adds.\n````text\n```\nrun();\n```\n````"],
  ["<div>\n```\n\n`````\nrun();", "``````text\n<div>\n```\n\n`````\nrun();\n``````"],
  ["Adds.\n\n    run();", "Adds.\n\n```text\n    run();\n```"],
  ["> ~~~\n> run();", "```text\n> ~~~\n> run();\n```"],
])("the description %j becomes no test of the user's crate", (description, markdown) => {
  expect(lines(documented({ lines: description.split("\n") })).replace(/^\/{3} ?/gm, "")).toBe(markdown);
});
