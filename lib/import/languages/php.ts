import { basename, dirname, join } from "node:path";
import { orElse } from "../../base/mod.ts";
import { hasLinkOnTheWay } from "../../package/unbundled/mod.ts";
import type { ProjectFolder } from "../proposal/mod.ts";
import { commandOf } from "./command_line.ts";
import { readAccessRules, ROUTER_FILE, routerScript } from "./php_access.ts";
import { type Language, type Recipe, when } from "./recipe.ts";
import { readSources } from "./sources.ts";
import { writtenPaths } from "./written_paths.ts";

const INDEX_FILES = ["public/index.php", "web/index.php", "public_html/index.php", "index.php"];
/** Without a `php.ini`, PHP shows errors to visitors with the status 200, so a broken release would pass its check. */
const SERVER = "php -d display_errors=0 -d log_errors=1 -S {host}:{port}";
/** Matches the usual names of the folders in which a site saves its settings, users and files. */
const STATE_FOLDER =
  /^_?(?:cfg|conf|configs?|configuration|settings|users|accounts|data|db|storage|content|files|uploads?|sessions|cache|logs?|te?mp|var)$/i;

/** Sites with an `index.php`. */
export const PHP: Language = { name: "php", markers: INDEX_FILES, programs: /\bphp\b/, recipe };

function recipe(project: ProjectFolder, given?: string): Recipe {
  const root = dirname(INDEX_FILES.find((name) => project.hasFile(name))!);
  const ownLine = given?.includes("heroku-php-") ? undefined : given;
  const rules = readAccessRules(project, root);
  const closed = ownLine === undefined ? rules.closed : [];
  const ignored = [...rules.ignored, ...when(ownLine !== undefined, ...rules.closed.map((one) => `${one}/.htaccess`))];
  // The top folder of a project has dot files that are no part of the site.
  const hasRouter = ownLine === undefined && (root === "." || closed.length > 0);
  const line = ownLine ?? [SERVER, "-t", root, ...when(hasRouter, ROUTER_FILE)].join(" ");
  const hasComposer = project.hasFile("composer.json");
  const isLaravel = project.hasFile("artisan");
  const data = isLaravel ? ["storage/", "database/database.sqlite"] : dataPaths(project, rules.closed);
  const served = data.filter((path) => !path.endsWith("/") && (root === "." || path.startsWith(`${root}/`)))
    .filter((path) => !closed.some((folder) => path.startsWith(`${folder}/`)));
  return {
    title: `${isLaravel ? "Laravel" : "PHP"}, with PHP's own server`,
    build: when(hasComposer, ["composer", "install", "--no-dev", "--no-interaction"]),
    otherFiles: when(hasRouter, routerScript(root, closed)),
    command: commandOf(line),
    beforeRelease: isLaravel ? ["php", "artisan", "migrate", "--force"] : undefined,
    files: when(hasComposer, "vendor"),
    data,
    possibleData: rules.closed.filter((folder) => mayHoldState(project, folder)).map((folder) => `${folder}/`),
    caches: [...when(isLaravel, "bootstrap/cache/"), ...when(project.hasFile("symfony.lock"), "var/")],
    env: { PHP_CLI_SERVER_WORKERS: "4" },
    http: {},
    todos: [
      ...when(served.length > 0, {
        text: `Visitors can download ${served.join(", ")}. Before you publish the site, keep the pages in public/ ` +
          "and the data outside of it, and import again.",
        isEssential: true,
      }),
      ...when(ignored.length > 0 && line.includes(" -S "), {
        text: `PHP's own server ignores the rules that deny access in ${ignored.join(", ")}. ` +
          "Before you publish the site, move the files that they protect out of it, or use an image with Apache.",
        isEssential: true,
      }),
      ...when(ignored.length === 0 && !isLaravel && project.hasFile(`${root}/.htaccess`), {
        text: "PHP's own server ignores the rules of .htaccess.",
        isEssential: false,
      }),
    ],
  };
}

/** The paths that the sources write, and the `closed` folders that hold the site's data. */
function dataPaths(project: ProjectFolder, closed: readonly string[]): string[] {
  const folders = closed.filter((folder) => isDataFolder(project, folder)).map((folder) => `${folder}/`);
  return [...new Set([...writtenPaths(project, readSources(project, /\.php$/)), ...folders])];
}

/** No later deploy changes a writable folder, so it must hold neither code nor a library's files. */
function isDataFolder(project: ProjectFolder, folder: string): boolean {
  const path = join(project.path, folder);
  return basename(folder) === "data" && mayHoldState(project, folder) &&
    orElse(() => new Bun.Glob("**/*.php").scanSync(path).next().done === true, true);
}

/** Settings are often PHP files, so only a folder's name tells them from code. */
function mayHoldState(project: ProjectFolder, folder: string): boolean {
  return STATE_FOLDER.test(basename(folder)) && !folder.split("/").includes("vendor") &&
    !hasLinkOnTheWay(join(project.path, folder), project.path);
}
