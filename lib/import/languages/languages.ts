import type { ProjectFolder, ProjectKind, Todo } from "../proposal/mod.ts";
import { withCommandData } from "./command_data.ts";
import { GO } from "./go.ts";
import { NODE } from "./node.ts";
import { PHP } from "./php.ts";
import { PYTHON } from "./python.ts";
import { type Language, type Recipe, when } from "./recipe.ts";
import { serviceProposal } from "./service_proposal.ts";

/** Projects of any language have a `package.json` for their assets, so Node comes last. */
const LANGUAGES: readonly Language[] = [PYTHON, GO, PHP, NODE];

/** A kind for each language, whose project becomes one service. */
export const LANGUAGE_KINDS: readonly ProjectKind[] = LANGUAGES.map((language) => ({
  name: language.name,
  markers: language.markers,
  propose: (project) => {
    const recipe = recipeOf(language, project);
    return recipe && serviceProposal(project, recipe, { name: project.name, folder: "." });
  },
}));

/** The recipe for a line of a Procfile; undefined if the project is in no known language. */
export function recipeForLine(project: ProjectFolder, line: string): Recipe | undefined {
  const present = LANGUAGES.filter(({ markers }) => markers.some((name) => project.hasFile(name)));
  const language = present.find(({ programs }) => programs.test(line)) ??
    (project.hasFile("Gemfile") ? undefined : present[0]);
  return language && recipeOf(language, project, line);
}

function recipeOf(language: Language, project: ProjectFolder, line?: string): Recipe | undefined {
  const recipe = language.recipe(project, line);
  const assets: Todo[] = when(
    language !== NODE && !recipe?.build?.some((command) => command.includes("run")) &&
      project.text("package.json")?.includes('"build"'),
    {
      text:
        "Nothing runs this build script. If the site needs it, add it to [cell] build, and its output to [cell] files.",
      at: "package.json",
      isEssential: false,
    },
  );
  return recipe && withCommandData(project, { ...recipe, todos: [...recipe.todos ?? [], ...assets] });
}
