import { dirname } from "node:path";
import type { ProjectFolder } from "../project_folder.ts";
import { commandOf } from "./command_line.ts";
import { type Language, type Recipe, when } from "./recipe.ts";
import { readSources } from "./sources.ts";
import { writtenPaths } from "./written_paths.ts";

const INDEX_FILES = ["public/index.php", "web/index.php", "public_html/index.php", "index.php"];

/** Sites with an `index.php`. */
export const PHP: Language = { name: "php", markers: INDEX_FILES, programs: /\bphp\b/, recipe };

function recipe(project: ProjectFolder, given?: string): Recipe {
  const root = dirname(INDEX_FILES.find((name) => project.hasFile(name))!);
  const line = given === undefined || given.includes("heroku-php-") ? `php -S {host}:{port} -t ${root}` : given;
  const [hasComposer, isLaravel] = [project.hasFile("composer.json"), project.hasFile("artisan")];
  const data = isLaravel
    ? ["storage/", "database/database.sqlite"]
    : writtenPaths(project, readSources(project, /\.php$/));
  const served = data.filter((path) => !path.endsWith("/") && (root === "." || path.startsWith(`${root}/`)));
  return {
    title: `${isLaravel ? "Laravel" : "PHP"}, with PHP's own server`,
    build: when(hasComposer, ["composer", "install", "--no-dev", "--no-interaction"]),
    command: commandOf(line),
    beforeRelease: isLaravel ? ["php", "artisan", "migrate", "--force"] : undefined,
    files: when(hasComposer, "vendor"),
    data,
    caches: [...when(isLaravel, "bootstrap/cache/"), ...when(project.hasFile("symfony.lock"), "var/")],
    env: { PHP_CLI_SERVER_WORKERS: "4" },
    http: {},
    todos: [
      ...when(served.length > 0, {
        text: `Visitors can download ${served.join(", ")}. Before you publish the site, keep the pages in public/ ` +
          "and the data outside of it, and import again.",
        isEssential: true,
      }),
      ...when(!isLaravel && project.hasFile(`${root}/.htaccess`), {
        text: "PHP's own server ignores .htaccess, including its rules that deny access.",
        isEssential: false,
      }),
    ],
  };
}
