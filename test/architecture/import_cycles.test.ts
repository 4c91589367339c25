/** No files import each other in a circle, so each can be read, and moved, after those that it imports. */
import { expect, test } from "bun:test";
import { type Import, IMPORTS } from "./import_graph.ts";

/** Returns a circle of files for each import that leads back to a file whose imports are being followed. */
function cyclesIn(imports: readonly Pick<Import, "from" | "target">[]): string[] {
  const byFile = Map.groupBy(imports, ({ from }) => from);
  const finished = new Set<string>();
  const cycles: string[] = [];
  const visit = (file: string, path: readonly string[]): void => {
    if (path.includes(file)) return void cycles.push([...path.slice(path.indexOf(file)), file].join(" → "));
    if (finished.has(file)) return;
    for (const { target } of byFile.get(file) ?? []) if (target !== undefined) visit(target, [...path, file]);
    finished.add(file);
  };
  for (const file of byFile.keys()) visit(file, []);
  return cycles;
}

test("a circle is found, and two ways to one file are none", () => {
  const imports = ["ab", "ac", "bd", "cd"].map(([from = "", target]) => ({ from, target }));
  expect(cyclesIn(imports)).toEqual([]);
  expect(cyclesIn([...imports, { from: "d", target: "b" }])).toEqual(["b → d → b"]);
});

test("no files import each other in a circle, not even their types or by import()", () => {
  expect(cyclesIn(IMPORTS)).toEqual([]);
});
