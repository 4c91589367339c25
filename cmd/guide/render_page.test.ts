import { expect, test } from "bun:test";
import { guidePages } from "./pages.ts";
import { renderPage } from "./render_page.ts";

test.each([
  ["[a\nbackup](../operating/backups.md#restore)", "a backup (`cell help guide backups`)"],
  ["[backups.md](../operating/backups.md)", "`cell help guide backups`"],
  ["[`[cell.data]`](#keys)", "`[cell.data]`"],
  ["[the shop](../../examples/shop)", "the shop (examples/shop in Cell's source)"],
  ["[a site](https://example.com)", "a site (https://example.com)"],
  ["`handlers[name](event)`", "`handlers[name](event)`"],
  ["``Host(`a`)`` and `b`", "Host(`a`) and `b`"],
  ["<!-- generated -->\n\nText", "Text"],
  ["Code:\n\n```ts\nall[0](`a`)\n  | b\n```", "Code:\n\n    all[0](`a`)\n      | b"],
  ["Code:\n\n    echo `date`\n", "Code:\n\n    echo `date`"],
])("%j is shown as %j", (markdown, shown) => {
  expect(renderPage({ path: "services/data.md", markdown }, ["operating/backups.md"], 80)).toBe(shown);
});

test("every page keeps its code unchanged", () => {
  for (const page of guidePages()) {
    const shown = renderPage(page, [], 80);
    const code = [...page.markdown.matchAll(/^```.*\n([^]*?)\n```$/gm)].flatMap(([, lines]) => lines!.split("\n"));
    expect(code.filter((line) => !shown.includes(line.trim())), page.path).toEqual([]);
  }
});
