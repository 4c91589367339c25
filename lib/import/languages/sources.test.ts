import { expect, test } from "bun:test";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { importFiles } from "../testing/import_files.ts";
import { PATHS_MAX } from "./sources.ts";

let root: string;
eachInFolder((folder) => root = join(folder, "shop"));

test.each([[10, false], [PATHS_MAX, true]])(
  "with %d pictures, the import says that it left code unread: %p",
  (count, says) => {
    const pictures = Object.fromEntries(Array.from({ length: count }, (_, index) => [`pictures/${index}.png`, ""]));
    const code = { "Dockerfile": "FROM node\nCOPY . .\nEXPOSE 80\n", "src/app/main.js": "" };
    expect(importFiles(root, { ...code, ...pictures }).includes("topmost 5,000 files and folders")).toBe(says);
  },
);
