import { expect, test } from "bun:test";
import { EXIT } from "../../cmd/command/exit_code.ts";
import { Reader } from "./fixtures/reader.ts";

test("first-service.md does what it shows, and leaves no agent running", async () => {
  await using reader = new Reader();
  await reader.follow("start/first-service", { "Keep it running": () => reader.pressCtrlC() });
  expect((await reader.cell(["status"])).exit).toBe(EXIT.missing);
});

test.each([
  ["cell --version", ["cell 0.0.0"]],
  ["cell call nobody greet", []],
])("the reader notices that %s does not do what a page shows", async (line, shown) => {
  await using reader = new Reader();
  await expect(reader.type(line, shown)).rejects.toThrow(`expected ${line}`);
});
