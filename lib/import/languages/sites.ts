/** The generators of static sites. */
import { basename } from "node:path";
import type { ProjectFolder } from "../proposal/mod.ts";
import { NpmProject } from "./npm_project.ts";
import { BUILD_FOLDER, type Command, type Language, type Recipe, when } from "./recipe.ts";
import { sourcesAtTop } from "./sources.ts";

const SITE = `${BUILD_FOLDER}/site`;
const ENVIRONMENT = `${BUILD_FOLDER}/mkdocs`;
const HUGO_FILES = hugoFiles("hugo", "config/_default/hugo", "config/_default/config", "config")
  // A project of Nuxt may have this file with a `baseURL`, and the folders of Hugo too.
  .filter((file) => file !== "config.json");
/** The files that may set `baseURL` for a build, the strongest first. */
const HUGO_BASE_FILES = [...hugoFiles("config/production/hugo", "config/production/config"), ...HUGO_FILES];
/** Matches a setting with which a site of Hugo gets its layouts or its address. */
const HUGO_SETTING = /^(?:baseURL|theme)\b/im;
const HUGO_MODULE = /^\s*\[\[module\.(?:imports|mounts)\]\]|^module:\s+(?:imports|mounts):/m;
const HUGO_BASE = /(?:^baseURL|"baseURL")\s*[=:]\s*["']?([^\s"']*)/im;
const REQUIREMENTS = ["docs/requirements.txt", "requirements-docs.txt", "requirements/docs.txt", "requirements.txt"];

/** Sites of Hugo. */
export const HUGO: Language = { name: "hugo", markers: HUGO_FILES, imageBuild: /^RUN .*\bhugo\b/m, recipe: hugo };

/** Sites of MkDocs. */
export const MKDOCS: Language = { name: "mkdocs", markers: ["mkdocs.yml", "mkdocs.yaml"], recipe: mkdocs };

function hugoFiles(...names: string[]): string[] {
  return names.flatMap((name) => ["toml", "yaml", "yml", "json"].map((ending) => `${name}.${ending}`));
}

/** Any program may have a file `config`, so that name needs a second sign. */
function isOfHugo(project: ProjectFolder): boolean {
  const file = HUGO_FILES.find((name) => project.hasFile(name))!;
  if (file !== basename(file) || file.startsWith("hugo")) return true;
  const text = project.text(file)!;
  const layouts = ["layouts", ...project.list("themes").map((name) => `themes/${name}/layouts`)];
  const hasTemplates = layouts.flatMap((folder) => project.list(folder))
    .some((name) => /^(?:_default|_partials|(?:index|home|baseof|single|list)\.html)$/.test(name));
  if (hasTemplates || HUGO_MODULE.test(text)) return true;
  // A site of Zola has a `theme` and these folders too.
  if (/^base_url\b/m.test(text)) return false;
  return HUGO_SETTING.test(text) &&
    ["content", "layouts", "archetypes", "themes"].some((name) => project.hasFolder(name));
}

function hugo(project: ProjectFolder): Recipe | undefined {
  if (!isOfHugo(project)) return undefined;
  const emptyThemes = project.list("themes").filter((name) =>
    project.hasFolder(`themes/${name}`) && project.list(`themes/${name}`).length === 0
  );
  const file = HUGO_BASE_FILES.find((name) => HUGO_BASE.test(project.text(name) ?? ""));
  const base = file === undefined ? "/" : HUGO_BASE.exec(project.text(file)!)![1]!;
  return {
    ...site(project, "Hugo", [
      ...project.hasFile("package.json") ? new NpmProject(project).preparation() : [],
      // Hugo would keep the pages that were removed.
      ["rm", "-rf", SITE],
      ["hugo", "--destination", SITE],
    ]),
    todos: [
      ...when(emptyThemes.length > 0, {
        text: `The theme ${emptyThemes.join(", ")} is empty. Fetch it:`,
        lines: ["git submodule update --init"],
        isEssential: true,
      }),
      ...when(base.includes("//"), {
        text: `The pages link to ${base}. Write your host name as baseURL.`,
        at: file,
        isEssential: /example\.|localhost/.test(base),
      }),
    ],
  };
}

function mkdocs(project: ProjectFolder): Recipe {
  const requirements = REQUIREMENTS.find((file) => /mkdocs/i.test(project.text(file) ?? ""));
  const options = ["build", "--site-dir", SITE];
  if (requirements === undefined) {
    const isOfUv = project.hasFile("uv.lock") && /mkdocs/i.test(project.text("uv.lock")!);
    return site(project, "MkDocs", [[...when(isOfUv, "uv", "run", "--all-groups"), "mkdocs", ...options]]);
  }
  return site(project, "MkDocs", [
    ["python3", "-m", "venv", ENVIRONMENT],
    [`${ENVIRONMENT}/bin/python`, "-m", "pip", "install", "--quiet", "-r", requirements],
    [`${ENVIRONMENT}/bin/python`, "-m", "mkdocs", ...options],
  ]);
}

function site(project: ProjectFolder, generator: string, build: readonly Command[]): Recipe {
  return { title: `${generator} as a static site`, build, exclude: sourcesAtTop(project), http: { static: SITE } };
}
