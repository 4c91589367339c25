/** Finds the parts of a PHP site whose top has no `index.php`, and the code that is written for a laptop. */
import { dirname, join } from "node:path";
import { textIfReadable } from "../../host/sys/mod.ts";
import type { ProjectFolder, Todo } from "../proposal/mod.ts";
import { type Source, todoAt } from "./sources.ts";

/** The usual places of a site's first page. */
export const INDEX_FILES: readonly string[] = [
  "public/index.php",
  "web/index.php",
  "public_html/index.php",
  "index.php",
];
/** Its other places. A project of any language may have such a folder, so these alone do not make it a PHP site. */
export const OTHER_INDEX_FILES: readonly string[] = ["www", "htdocs", "httpdocs", "html", "webroot"].map((folder) =>
  `${folder}/index.php`
);
/** Matches the settings of tools for developers. */
const TOOL_FILE = /^(?:\.|rector|ecs|deploy|pint|php|scoper)/;
/** Matches a script that writes a page, or passes the request on to one. A library has none. */
const PAGE = /<(?:html|body|form|div|table)\b|\$_(?:GET|POST|SESSION|SERVER)\b|\bheader\(/i;
const AUXILIARY = /^(?:\.|tests?$|examples?$|demos?$|docs?$|vendor$|node_modules$)/;
/** Matches the address of a site below a laptop's web server, where a name for that address is defined. */
const LAPTOP_ADDRESS =
  /(?:url|root|base|site|domain)\w*["'\]]*\s*(?:=>?|,)\s*["']https?:\/\/(?:localhost|127\.0\.0\.1)\b[^"']*["']/i;

/** The folder to serve. Undefined if the project has no pages, like a library. */
export function servedFolder(project: ProjectFolder): string | undefined {
  const index = [...INDEX_FILES, ...OTHER_INDEX_FILES].find((name) => project.hasFile(name));
  if (index !== undefined) return dirname(index);
  const inner = innerIndexes(project);
  const hasScripts = project.list(".").some((name) => name.endsWith(".php") && !TOOL_FILE.test(name));
  if (pagesIn(project, "public").length > 0) return "public";
  // A deeper index, such as that of `api/public`, does not count: serving the top would publish the files beside it.
  const hasInnerPage = inner.some((path) => dirname(dirname(path)) === ".");
  if (pagesIn(project, ".").length > 0 || (hasInnerPage && (hasScripts || project.hasFile("index.html")))) {
    return ".";
  }
  // The top has the README and the dump, and one folder has the site.
  return inner.length === 1 && textIfReadable(join(project.path, inner[0]!)) ? dirname(inner[0]!) : undefined;
}

/** The script with the first page of a site whose top has no `index.php`. */
export function firstPage(project: ProjectFolder): string | undefined {
  const [pages = []] = ["public", "."].map((folder) => pagesIn(project, folder)).filter(({ length }) => length > 0);
  return pages.find((name) => /\b(?:index|home|main)\./i.test(name)) ??
    pages.find((name) => /\blog-?in\./i.test(name)) ??
    innerIndexes(project)[0] ?? pages[0];
}

function pagesIn(project: ProjectFolder, folder: string): string[] {
  return project.list(folder).filter((name) => name.endsWith(".php") && !TOOL_FILE.test(name))
    .map((name) => join(folder, name)).filter((path) => PAGE.test(textIfReadable(join(project.path, path)) ?? ""));
}

function innerIndexes(project: ProjectFolder): string[] {
  return project.list(".").filter((name) => !AUXILIARY.test(name))
    .flatMap((folder) => INDEX_FILES.map((name) => join(folder, name)).find((path) => project.hasFile(path)) ?? []);
}

/** Asks to change the code that works only on the author's laptop. */
export function laptopTodos(sources: readonly Source[]): Todo[] {
  const own = sources.filter(({ path, text }) => !/HTTP_HOST/.test(text) && !/install|setup/i.test(path));
  const end = own.map(({ text }) => LAPTOP_ADDRESS.exec(text)?.[0]).find(Boolean)?.at(-2) === "/" ? " . '/'" : "";
  return [
    ...todoAt(own, LAPTOP_ADDRESS, {
      text: "Links and redirects would lead to localhost. Replace this address, with its folder, by:",
      lines: [`'//' . $_SERVER['HTTP_HOST']${end}`],
      isEssential: true,
    }),
    ...todoAt(
      sources.filter(({ text }) => /Dotenv::create/.test(text) && !/file_exists|is_file/.test(text)),
      /->load\(\)/,
      {
        text: "This call fails without .env, which a deploy does not pack. Replace load() by safeLoad().",
        isEssential: true,
      },
    ),
  ];
}
