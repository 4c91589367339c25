/** Finds the parts of a PHP site whose top has no `index.php`, and the settings that any site expects its user to write. */
import { dirname } from "node:path";
import type { ProjectFolder, Todo } from "../proposal/mod.ts";
import type { Source } from "./sources.ts";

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
/** Matches the rule that sends the paths without a file to one script. */
const FALLBACK_RULE = /(?:!-f\b[^]*?^[ \t]*RewriteRule[ \t]+\S+|^[ \t]*FallbackResource)[ \t]+\/?([\w-]+\.php)(?!\S)/im;
const FRONT_SCRIPT = /^(?:[\w-]+[-_])?(?:loader|router|dispatch(?:er)?)\.php$/;
const SAMPLE_SETTINGS =
  /^((?:[\w-]+\/)?(?:\w+-)?(?:config|settings)(?:\.inc)?)[-_.](?:sample|example|dist)((?:\.inc)?\.php)$/;

/** The folder to serve. Undefined if the project has no pages, like a library. */
export function servedFolder(project: ProjectFolder): string | undefined {
  const index = [...INDEX_FILES, ...OTHER_INDEX_FILES].find((name) => project.hasFile(name));
  if (index !== undefined) return dirname(index);
  const hasScripts = project.list(".").some((name) => name.endsWith(".php") && !TOOL_FILE.test(name));
  return hasScripts && innerPages(project).length > 0 ? "." : undefined;
}

/** The paths in a URL of the folders that have an `index.php`. */
export function innerPages(project: ProjectFolder): string[] {
  return project.list(".").filter((name) => !/^(?:\.|tests?$|examples?$|demos?$|docs?$)/.test(name))
    .filter((name) => project.hasFile(`${name}/index.php`)).map((name) => `/${name}/`);
}

/** The script at the top that answers the paths without a file. PHP's own server would only try `index.php`. */
export function frontScript(project: ProjectFolder): string | undefined {
  const named = FALLBACK_RULE.exec(project.text(".htaccess") ?? "")?.[1];
  return project.list(".").find((name) => named === undefined ? FRONT_SCRIPT.test(name) : name === named);
}

/** Asks for the settings of which the project has only a sample. A site's installer cannot write beside its code. */
export function sampleSettingsTodos(project: ProjectFolder, sources: readonly Source[]): Todo[] {
  return sources.filter(({ path }) => SAMPLE_SETTINGS.test(path)).slice(0, 1).flatMap(({ path }) => {
    const copy = path.replace(SAMPLE_SETTINGS, "$1$2");
    return project.hasFile(copy) ? [] : {
      text: `Copy this sample to ${copy}, and fill it in. If git ignores the copy, name it in [cell] files. ` +
        "Read passwords with getenv(), from cell secret set. For a database, run cell add.",
      at: path,
      isEssential: true,
    };
  });
}
