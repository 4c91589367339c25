import { afterEach, expect, jest, test } from "bun:test";
import { importFile, SLOW_IMPORT_MS } from "./import_file.ts";
import { TestHome } from "../testing/mod.ts";

afterEach(() => void jest.useRealTimers());

test("a file that takes long to load is noted once", async () => {
  await using home = new TestHome();
  const lines: string[] = [];
  const file = home.write("slow.ts", "export const done = true;\n");
  jest.useFakeTimers();
  const loading = importFile(file, { log: (line) => lines.push(line) });
  jest.advanceTimersByTime(3 * SLOW_IMPORT_MS);
  expect((await loading)["done"]).toBe(true);
  expect(lines).toEqual([`${file} is still being loaded: it awaits something at its top level`]);
});

test("a file that is loaded at once is not noted", async () => {
  await using home = new TestHome();
  const file = home.write("quick.ts", "export const done = true;\n");
  const lines: string[] = [];
  expect((await importFile(file, { log: (line) => lines.push(line) }))["done"]).toBe(true);
  expect(lines).toEqual([]);
});
