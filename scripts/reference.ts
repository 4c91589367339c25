/** Writes the generated pages of `docs/reference`. `make reference` runs it. */
import { join } from "node:path";
import { commandsPage } from "./reference/commands_page.ts";
import { dockerDifferencesPage } from "./reference/docker_differences.ts";
import { findingsPage } from "./reference/findings_page.ts";
import { KEY_PAGES, keysPage } from "./reference/keys_page.ts";
import { modulePage } from "./reference/module_page.ts";

const ROOT = join(import.meta.dir, "..");

/** The generator of each page's Markdown blocks, by the page's path from the root of the repository. */
export const PAGES: { readonly [path: string]: () => string[] | Promise<string[]> } = {
  ...Object.fromEntries(Object.entries(KEY_PAGES).map(([path, page]) => [path, () => keysPage(page)])),
  "docs/reference/commands.md": commandsPage,
  "docs/reference/docker-differences.md": dockerDifferencesPage,
  "docs/reference/findings.md": findingsPage,
  "docs/reference/module.md": modulePage,
};

/** The formatted text of one of `PAGES`. */
export async function pageText(path: string): Promise<string> {
  const markdown = Buffer.from((await PAGES[path]!()).join("\n\n"));
  return await Bun.$`scripts/deno.sh fmt --ext md - < ${markdown}`.cwd(ROOT).text();
}

if (import.meta.main) {
  for (const path of Object.keys(PAGES)) await Bun.write(join(ROOT, path), await pageText(path));
}
