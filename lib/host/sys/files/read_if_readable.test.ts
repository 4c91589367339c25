import { expect, test } from "bun:test";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeTemporaryFolder } from "./make_temporary_folder.ts";
import { jsonIfReadable } from "./read_if_readable.ts";

test("a JSON file that is missing, cut off or of another shape counts as none", () => {
  const folder = makeTemporaryFolder("cell-json-");
  try {
    const path = join(folder, "file.json");
    const read = () => jsonIfReadable(path, ({ names }: { names: string[] }) => names.join());
    expect(read()).toBeUndefined();
    const results = ['{"names":["a","b"]}', '{"names":["a"', "{}", "null"].map((text) => {
      writeFileSync(path, text);
      return read();
    });
    expect(results).toEqual(["a,b", undefined, undefined, undefined]);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
