import { expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { CASES } from "../../bench/cases/mod.ts";
import { COMMANDS } from "../../cmd/cli/commands.ts";
import { ROLES } from "../../cmd/roles.ts";

const ROOT = join(import.meta.dir, "../..");
const PAGES = ["README.md", "CHANGELOG.md", ...new Bun.Glob("docs/**/*.md").scanSync(ROOT)];

function read(file: string): string {
  return readFileSync(join(ROOT, file), "utf8");
}

function withoutBlocks(page: string): string {
  return read(page).replace(/```[\s\S]*?```/g, "");
}

/** The relative links of a page. A file is relative to the root; an anchor is empty if the link has none. */
function linksOf(page: string): { file: string; anchor: string }[] {
  const text = withoutBlocks(page).replace(/`[^`\n]*`/g, "");
  return [...text.matchAll(/\]\(([^)#:]*)(?:#([^)]*))?\)/g)]
    .map(([, path = "", anchor = ""]) => ({ file: path === "" ? page : join(page, "..", path), anchor }));
}

/** The anchors that GitHub gives to a page's headings. A repeated one gets a number. */
function anchorsOf(page: string): string[] {
  const names = [...withoutBlocks(page).matchAll(/^#+ (.*)$/gm)]
    .map(([, heading = ""]) => heading.toLowerCase().replace(/[^\p{L}\p{N}_ -]/gu, "").replaceAll(" ", "-"));
  return names.map((name, index) => {
    const earlier = names.slice(0, index).filter((other) => other === name).length;
    return earlier === 0 ? name : `${name}-${earlier}`;
  });
}

/** The words that a page's tables have as code. */
function wordsInTables(page: string): string[] {
  const rows = read(page).split("\n").filter((line) => line.startsWith("|")).join("\n");
  return [...rows.matchAll(/`([\w-]+)`/g)].map(([, word = ""]) => word);
}

test("every file that the documents link to is there", () => {
  const missing = PAGES.flatMap((page) =>
    linksOf(page).filter(({ file }) => !existsSync(join(ROOT, file))).map(({ file }) => `${page}: ${file}`)
  );
  expect(missing).toEqual([]);
});

test("every heading that the documents link to is there", () => {
  const anchors = new Map(PAGES.map((page) => [page, anchorsOf(page)]));
  const missing = PAGES.flatMap((page) =>
    linksOf(page)
      .filter(({ file, anchor }) => anchor !== "" && !anchors.get(file)?.includes(anchor))
      .map(({ file, anchor }) => `${page}: ${file}#${anchor}`)
  );
  expect(missing).toEqual([]);
});

test("every file that the documents and the essays of the modules name is there", () => {
  const entries = [...new Bun.Glob("lib/**/mod.ts").scanSync(ROOT)];
  const missing = [...PAGES, ...entries].flatMap((file) => {
    const text = read(file);
    const isEntry = file.endsWith(".ts");
    const essay = isEntry ? text.slice(0, text.indexOf("*/")) : text;
    const paths = [...essay.matchAll(/`((?:lib|cmd|sdk|bench|docs|examples|scripts|test)\/[\w./-]*)`/g)];
    const beside = isEntry ? [...essay.matchAll(/`([a-z]\w*\.ts)`/g)] : [];
    return [
      ...paths.map(([, path = ""]) => path),
      ...beside.map(([, name = ""]) => join(file, "..", name)),
    ].filter((path) => !existsSync(join(ROOT, path))).map((path) => `${file}: ${path}`);
  });
  expect(missing).toEqual([]);
});

test.each([
  ["docs/README.md", "docs/*/*.md"],
  ["docs/internals/benchmarks.md", "docs/internals/benchmarks/*.md"],
  ["docs/internals/code-map.md", "lib/*/mod.ts"],
])("%s links to all of %s", (index, pattern) => {
  const linked = [index, ...linksOf(index).map(({ file }) => file)];
  expect([...new Bun.Glob(pattern).scanSync(ROOT)].filter((file) => !linked.includes(file))).toEqual([]);
});

test("the page of commands lists every command, and no other", () => {
  const names = new Set([...COMMANDS, ...ROLES].map(({ name }) => name));
  const sections = read("docs/reference/commands.md").match(/(?<=^### `cell )\w+/gm);
  expect(sections?.toSorted()).toEqual([...names].sort());
});

test("the index of benchmarks has a page for every case", () => {
  const listed = wordsInTables("docs/internals/benchmarks.md");
  const missing = CASES.filter(({ name }) => !listed.some((word) => name === word || name.startsWith(`${word}-`)));
  expect(missing.map(({ name }) => name)).toEqual([]);
});
