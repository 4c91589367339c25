/** The generators of static sites. */
import type { ProjectFolder } from "../proposal/mod.ts";
import { NpmProject } from "./npm_project.ts";
import { BUILD_FOLDER, type Command, type Language, type Recipe, when } from "./recipe.ts";
import { sourcesAtTop } from "./sources.ts";

const SITE = `${BUILD_FOLDER}/site`;
const ENVIRONMENT = `${BUILD_FOLDER}/mkdocs`;
const HUGO_FILES = ["hugo", "config/_default/hugo", "config/_default/config", "config"].flatMap((name) =>
  ["toml", "yaml", "yml", "json"].map((ending) => `${name}.${ending}`)
)
  // A project of Nuxt may have this file with a `baseURL`, and the folders of Hugo too.
  .filter((file) => file !== "config.json");
const REQUIREMENTS = ["docs/requirements.txt", "requirements-docs.txt", "requirements/docs.txt", "requirements.txt"];

/** Sites of Hugo. */
export const HUGO: Language = { name: "hugo", markers: HUGO_FILES, imageBuild: /^RUN .*\bhugo\b/m, recipe: hugo };

/** Sites of MkDocs. */
export const MKDOCS: Language = { name: "mkdocs", markers: ["mkdocs.yml", "mkdocs.yaml"], recipe: mkdocs };

function hugo(project: ProjectFolder): Recipe | undefined {
  const file = HUGO_FILES.find((name) => project.hasFile(name))!;
  // Any program may have a config.toml.
  const hasPages = ["content", "layouts", "archetypes"].some((name) => project.hasFolder(name));
  const text = project.text(file)!;
  if (!file.includes("hugo") && !(hasPages && /^(?:baseURL|theme)\b|"baseURL"\s*:/im.test(text))) return undefined;
  const emptyThemes = project.list("themes").filter((name) =>
    project.hasFolder(`themes/${name}`) && project.list(`themes/${name}`).length === 0
  );
  const base = /(?:^baseURL|"baseURL")\s*[=:]\s*["']?([^\s"']*)/im.exec(text)?.[1] ?? "/";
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
