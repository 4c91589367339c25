import { join } from "node:path";
import { abbreviatedList } from "../../base/mod.ts";
import { SIGNING_KEY } from "../compose/mod.ts";
import { fixedHostsTodos, readSources } from "../languages/mod.ts";
import { type Import, type ProjectFolder, setting, type SettingsFile, type Todo } from "../proposal/mod.ts";
import { type OwnProgram, ownPrograms } from "./own_programs.ts";
import { isSecret } from "./secret_variables.ts";

/** The usual values of variables that tutorials require, and name only in their text. */
const USUAL_VALUES: readonly (readonly [names: RegExp, value: string])[] = [
  [/ALGORITHM$/, "HS256"],
  [/DEBUG$/, "False"],
  [/ALLOWED_HOSTS$/, "example.com"],
  [/(?:MAIL|SMTP)_PORT$/, "587"],
  [/_(?:MINUTES|DAYS)$/, "30"],
];
/** Matches the names under which a program has the key of its own callers. */
const CALLERS_KEY = /^(?:API|ADMIN|AUTH)_(?:KEY|TOKEN|PASSWORD)$/;

/** The variables that a program needs and nothing sets. */
interface Missing {
  readonly todos: readonly Todo[];
  /** The secrets without which the program may run, and let everybody in. */
  readonly keys: readonly string[];
}

/**
 * Adds a step for each variable that a program needs and nothing sets. The keys among them become `secrets`, so that a
 * deploy fails for a user who has skipped the step.
 */
export function withMissingVariables(project: ProjectFolder, found: Import): Import {
  const asked = found.todos.flatMap(({ lines = [], isEssential }) => isEssential ? lines : []);
  const missing = new Map(ownPrograms(project, found).map((program) => [program.file, missingOf(program, asked)]));
  // The recipe for Django has this step itself.
  const hasImage = missing.keys().some(({ settings }) => settings.some(({ key }) => key === "image"));
  const added = [
    ...missing.values().flatMap(({ todos }) => todos),
    ...hasImage ? fixedHostsTodos(readSources(project, /settings(?:\/\w+)?\.py$/)) : [],
  ];
  const lines = added.flatMap(({ lines = [] }) => lines);
  return {
    ...found,
    files: found.files.map((file) => withSecrets(file, missing.get(file)?.keys ?? [])),
    todos: [...found.todos.filter((todo) => todo.isEssential || !lines.includes(todo.lines?.[0] ?? "")), ...added],
  };
}

function withSecrets(file: SettingsFile, names: readonly string[]): SettingsFile {
  const listed = file.settings.find(({ table, key }) => table === "cell" && key === "secrets");
  if (listed === undefined) return { ...file, settings: [...file.settings, ...setting("cell", "secrets", names)] };
  const value = [...listed.value as readonly string[], ...names];
  return { ...file, settings: file.settings.map((one) => one === listed ? { ...one, value } : one) };
}

function missingOf({ name: service, file, facts, reads, isProvided }: OwnProgram, asked: readonly string[]): Missing {
  const command = (name: string): string => `cell secret set ${service} ${name} --new`;
  const isOpen = (name: string): boolean =>
    !isProvided(name) && !asked.includes(command(name)) && (facts.isExample || !facts.variables.has(name));
  const ofExample = [...facts.isExample ? facts.variables : []].filter(([name]) => isOpen(name));
  // The APP_KEY that AdonisJS requires is any long text. Laravel's has a form of its own.
  const isKey = (name: string): boolean => SIGNING_KEY.test(name) || (name === "APP_KEY" && reads.required.has(name));
  const keys = new Map([
    ...reads.named((name) => SIGNING_KEY.test(name) && !reads.hasDefault(name)),
    ...reads.required,
    ...ofExample.map(([name, { at }]) => [name, at] as const),
  ].filter(([name]) => isKey(name) && isOpen(name)));
  const required = [...reads.required].filter(([name]) => isOpen(name) && !keys.has(name));
  // The settings of Java have the plain values themselves.
  const isPrivate = (name: string): boolean =>
    isSecret(name, facts.variables.get(name)?.text) || reads.placeholders.has(name);
  const { secrets = [], plain = [] } = Object.groupBy(required, ([name]) => isPrivate(name) ? "secrets" : "plain");
  const isOptional = (name: string): boolean => !keys.has(name) && !reads.required.has(name);
  const guards = reads.named((name) =>
    CALLERS_KEY.test(name) && isOpen(name) && isOptional(name) && !reads.hasDefault(name)
  );
  const others = ofExample.filter(([name]) => isPrivate(name) && isOptional(name) && !guards.has(name));
  const step = (all: readonly (readonly [string, string])[], text: string, lineOf: (name: string) => string): Todo[] =>
    all.length === 0 ? [] : [{ text, lines: all.map(([name]) => lineOf(name)), at: all[0]![1], isEssential: true }];
  const todos = [
    ...step([...keys], "The program signs with a key, and nothing sets it. Give it a long random text:", command),
    ...step([...guards], "Nothing sets this key. If the program checks its callers by it, all may get in:", command),
    ...step(
      secrets,
      "The program does not start without these secrets. For a feature that you do not use, take a random text:",
      command,
    ),
    ...step(
      plain,
      `The program does not start without these variables. Add them with your values below [cell.env] in ${
        join(file.folder, "cell.toml")
      }:`,
      (name) => `${name} = "${USUAL_VALUES.find(([names]) => names.test(name))?.[1] ?? ""}"`,
    ),
    ...others.slice(0, 1).map(([, { at }]) => ({
      text: `Nothing sets ${abbreviatedList(others.map(([name]) => name))}. Set those whose features you use:`,
      lines: [command("NAME")],
      at,
      isEssential: false,
    })),
  ];
  return { todos, keys: [...keys.keys(), ...guards.keys()] };
}
