import { basename } from "node:path";
import { readJavaSettings } from "../evidence/mod.ts";
import { positionOf, readSources, type Source } from "../languages/mod.ts";
import { anyOf, type ProjectFolder } from "../proposal/mod.ts";

const CODE = /\.(?:py|go|[cm]?[jt]s|php|rs|rb)$/;
/** Matches the Python modules that a start loads, unlike scripts and the settings for other purposes. */
const START_MODULE =
  /(?:^|\/)(?:\w*settings|\w*config|main|app|server|database|db|__init__)\.py$|(?:settings|config)\//;
/** Matches the start of code that an import of its module may not run. */
const CONDITIONAL = /^[ \t]*(?:if|elif|else|try|except|def|async|for|with)\b/m;
/** Each matches a read that fails without the variable. */
const REQUIRED_IN_PYTHON: readonly RegExp[] = [
  /\benviron\[["'](\w+)["']\](?! *=[^=])/g,
  /\b(?:config|env(?:\.(?:str|int|bool|list|url))?)\(\s*["'](\w+)["'](?:, *cast=[\w()]+?)?\s*\)/g,
  /\b(?:int|float)\( *(?:os\.)?(?:getenv|environ\.get)\(["'](\w+)["']\) *\)/g,
];
const REQUIRED_ELSEWHERE: readonly RegExp[] = [
  /\bgetOrThrow(?:<\w+>)?\(["'](\w+)["']\)/g,
  /^ +([A-Z][A-Z\d_]+): (?:z\.(?!.*(?:optional|nullish|default|catch))|Joi\.(?=.*required)).*,$/gm,
  /^ +([A-Z][A-Z\d_]+): Env\.schema\.(?!.*optional)/gm,
  /\benv(?:config)?:"(\w+)(?:,required|".*required:"true")/g,
];
/** Matches a read of the variable NAME that has a default. */
const WITH_DEFAULT = anyOf({
  secondArgument: /\(\s*["']NAME["']\s*,\s*(?!cast=[\w()]+\s*\))[^\s)]/,
  alternative: /\bNAME["'\])]* *(?:\|\||\?\?|\?:|or) *["'`\dTFtf]/,
  djangoEnviron: /\bNAME=\(\w+,/,
  schema: /\bNAME: .*\.default\(/,
  goTag: /\bNAME" .*[dD]efault:"/,
});
/** Matches the keys of Spring and Quarkus that the command, or the variables of a database, replace. */
const REPLACED_KEY = /^server\.(?:port|address)$|^quarkus\.http\.(?:port|host)$|\.(?:datasource|redis)\./;
const PLACEHOLDER = /\$\{(?!HOME\})([A-Z][A-Z\d_]*)\}/g;

/** How the code of a program reads its variables. */
export class VariableReads {
  /** The variables without which the program does not start, with the positions of their reads. */
  readonly required: ReadonlyMap<string, string>;
  /** The required variables that a settings file of Spring or Quarkus reads as `${NAME}`. */
  readonly placeholders: ReadonlyMap<string, string>;
  readonly #sources: readonly Source[];

  /** `folder` has the code. `settingsModule` is the chosen one among Django's modules of settings. */
  constructor(project: ProjectFolder, folder: string, settingsModule = "") {
    const isLoaded = ({ path }: Source): boolean =>
      !/settings\/(?:prod|stag|dev|local|test|heroku|docker)/.test(path) ||
      settingsModule.endsWith(`.${basename(path, ".py")}`);
    const prefix = folder === "." ? "" : `${folder}/`;
    this.#sources = readSources(project, CODE).filter((one) => one.path.startsWith(prefix) && isLoaded(one));
    this.placeholders = new Map(
      readJavaSettings(project).filter(({ key, at }) => at.startsWith(prefix) && !REPLACED_KEY.test(key))
        .flatMap(({ value, at }) => [...value.matchAll(PLACEHOLDER)].map(([, name]) => [name!, at] as const)),
    );
    const ofCode = this.#sources.flatMap((source) =>
      // A schema refuses a missing variable, whatever default other code has.
      requiredIn(source).filter((name) => !source.path.endsWith(".py") || !this.hasDefault(name))
        .map((name) => [name, positionOf([source], new RegExp(`\\b${name}\\b`, "i")) ?? source.path] as const)
    );
    this.required = new Map([...ofCode, ...this.placeholders]);
  }

  /** Whether the code has a value for a variable that is not set. */
  hasDefault(name: string): boolean {
    const word = RegExp.escape(name);
    const inCode = new RegExp(WITH_DEFAULT.source.replaceAll("NAME", () => word));
    const asField = new RegExp(`^ +${word} *:[^=\\n]+=(?! *Field\\(\\s*\\.\\.\\.)`, "im");
    return this.#sources.some(({ text }) => inCode.test(text) || (text.includes("BaseSettings") && asField.test(text)));
  }

  /** The variables that the code reads by their names, with the positions of those that `isWanted`. */
  named(isWanted: (name: string) => boolean): Map<string, string> {
    const names = this.#sources.flatMap(({ text }) =>
      [...text.matchAll(/\b(?:process\.env\.|(?:[gG]etenv|environ\.get)\(["'])(\w+)/g)].map(([, name]) => name!)
    );
    return new Map(
      [...new Set(names)].filter(isWanted).map((
        name,
      ) => [name, positionOf(this.#sources, new RegExp(`\\b${name}\\b`))!]),
    );
  }
}

function requiredIn({ path, text }: Source): string[] {
  const namesIn = (code: string, patterns: readonly RegExp[]): string[] =>
    patterns.flatMap((pattern) => [...code.matchAll(pattern)].map(([, name]) => name!));
  if (!path.endsWith(".py")) return /env/i.test(text) ? namesIn(text, REQUIRED_ELSEWHERE) : [];
  const blocks = START_MODULE.test(path) ? text.split(/^(?=\w)/m) : [];
  return blocks.flatMap((
    block,
  ) => [...namesIn(block.split(CONDITIONAL)[0]!, REQUIRED_IN_PYTHON), ...requiredFields(block)]);
}

/** The variables for the fields without a default in a class of Pydantic's settings. A field may be a group of others. */
function requiredFields(block: string): string[] {
  if (!/^class \w+\([\w.]*BaseSettings\)/.test(block)) return [];
  const prefix = /\benv_prefix["']? *[=:] *["'](\w*)/.exec(block)?.[1] ?? "";
  return [
    ...block.matchAll(/^(?: {4}|\t)(\w+) *: *(?:str|int|float|bool|\w+(?:Str|Dsn|Url)|[lL]ist\[\w+\]) *(?:#.*)?$/gm),
  ]
    .map(([, name]) => (prefix + name).toUpperCase());
}
