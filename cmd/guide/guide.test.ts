import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { Machine } from "../../test/harness/mod.ts";
import { guidePages, topicOf } from "./pages.ts";

const ROOT = join(import.meta.dir, "../..");
const TOPICS = guidePages().map(({ topic }) => topic);
const SOURCES = filesOf("{cmd,lib,sdk}/**/*.ts").filter((path) => !/\.(test|story)\.ts$|\/testing\//.test(path));

function filesOf(pattern: string): string[] {
  return [...new Bun.Glob(pattern).scanSync(ROOT)];
}

/** A file's text, in which strings that continue on the next line are joined. */
function read(path: string): string {
  return readFileSync(join(ROOT, path), "utf8").replace(/["`] \+\n\s*["`]/g, "").replaceAll("\\n", " ");
}

test("the binary lists every page for users under a topic of its own", async () => {
  await using machine = new Machine();
  const pages = filesOf("docs/**/*.md").filter((path) => !/^docs\/(internals\/|README)/.test(path));
  const { stdout } = await machine.cell(["help", "guide"]);
  const listed = new Set(stdout.match(/(?<=^ {2})\S+/gm));
  expect([...listed].sort()).toEqual(["changelog", ...pages.map((path) => basename(path, ".md"))].sort());
  expect((await machine.cell(["help", "guide", "--help"])).stdout).toBe(stdout);
});

test("the topic kept-services leads to the page on placement", () => {
  expect(topicOf("kept-services")).toBe("placement");
  expect(TOPICS).toContain("placement");
});

test("a folder's name lists its pages", async () => {
  await using machine = new Machine();
  const { stdout } = await machine.cell(["help", "guide", "reference"]);
  expect(stdout).toContain("cell-toml");
  expect(stdout).not.toContain("installing");
});

test.each(["cell-toml", "Cell.toml", "cell toml", "docs/reference/CELL-TOML.md#name"])(
  "%s names a page",
  async (name) => {
    await using machine = new Machine();
    const shown = await machine.cell(["help", "guide", ...name.split(" ")]);
    expect(shown).toMatchObject({ exit: 0, stderr: "" });
    expect(shown.stdout).toStartWith("The keys of cell.toml\n");
  },
);

test.each([
  ["help guide instaling", "Did you mean installing"],
  ["help guide zzz", "`cell help guide` lists all topics"],
  ["help guide canary", "These guides mention it: species"],
  ["help guides", "Did you mean guide?"],
  ["help https", "Did you mean `cell help guide https`?"],
])("cell %s is refused with advice", async (line, advice) => {
  await using machine = new Machine();
  expect(await machine.cell(line.split(" "))).toEqual({ exit: 2, stdout: "", stderr: expect.stringContaining(advice) });
});

test("every topic that a message, a help text or a page names exists", () => {
  const named = [...SOURCES, "README.md", ...filesOf("docs/**/*.md")].flatMap((path) =>
    [...read(path).matchAll(/cell\shelp\sguide ([a-z][\w-]*)/g)].map(([, topic = ""]) => ({ path, topic }))
  );
  expect(named.length).toBeGreaterThan(15);
  expect(named.filter(({ topic }) => !TOPICS.includes(topic))).toEqual([]);
});

test("no message names a file of docs, which a machine with only the binary lacks", () => {
  const outsideComments = /^(?!\s*(?:\/?\*|\/\/)).*\bdocs\/(?!internals)[\w/-]+\.md/m;
  expect(SOURCES.filter((path) => outsideComments.test(read(path)))).toEqual([]);
});
