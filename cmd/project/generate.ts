import { Option } from "@commander-js/extra-typings";
import { basename, extname } from "node:path";
import { CellError, counted, didYouMean, jsonText, plainName, UsageError } from "../../lib/base/mod.ts";
import {
  generateClient,
  type GeneratedClient,
  isReleasedClient,
  type Language,
  languageNamed,
  LANGUAGES,
} from "../../lib/codegen/mod.ts";
import { isFile } from "../../lib/project/mod.ts";
import type { Schema } from "../../lib/schema/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { ClientFile } from "./generated_client_file.ts";
import { readReference } from "./read_schema_reference.ts";
import { parseServiceName } from "../options/service_name.ts";
import { say } from "../terminal/stderr.ts";
import { printData, printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { currentStage } from "../../lib/host/home/mod.ts";
import { warnUntrustedFiles } from "./warn_untrusted_files.ts";

const NAMES = LANGUAGES.map(({ name }) => name);

/** `cell generate` */
export function command(): AnyCommand {
  return createCommand("generate", {
    description: "Write a typed client of a service: one file, with nothing to install.",
    examples: [
      ["cell generate hello -o hello.py", "the extension says the language"],
      ["cell generate hello.ts --language rust", "from a file, to stdout"],
      ["cell generate hello -o hello.py --check", "in CI: is the file up to date?"],
    ],
  })
    .argument("<service|file>", "a running service, a .ts file or its folder, or a schema's .json file")
    .addOption(new Option("-l, --language <name>", "the client's language").choices(NAMES).argParser(parseLanguage))
    .option("-o, --output <file>", "write this file instead of printing the code")
    .option("-n, --name <name>", "the service that it calls (default: the source's)", parseServiceName)
    .option("--package <name>", "its package in Go and Java, its prefix in C")
    .addOption(new Option("--check", "write nothing; exit with 1 if the file is out of date").conflicts("force"))
    .option("--force", "replace a file that was not generated")
    .option("--json", "print { service, language, species, file, code, warnings }")
    .action(async (reference, options) => {
      const { check, force } = options;
      const output = options.output === "-" ? undefined : options.output;
      if (output === "") throw new UsageError("--output: expected the name of a file, found nothing");
      if (output === undefined && (check || force)) {
        throw new UsageError(`${check ? "--check" : "--force"} is about a file: name it with --output`);
      }
      const language = chosenLanguage(options.language, output);
      if (options.package !== undefined && !language.hasPackages) {
        throw new UsageError(`--package: a ${language.name} client has no package; its file's name is its module's`);
      }
      const file = output === undefined ? undefined : new ClientFile(output);

      warnUntrustedFiles([reference].filter(isFile));
      const { schema, path, warnings = [] } = await readReference(reference);
      if (path !== undefined) file?.assertIsNot(path);
      if (!force) file?.assertGenerated();
      const named = { ...schema, name: options.name ?? plainName(schema.name, currentStage()) };
      const packageName = options.package ?? (language.hasPackages && file?.packageName);
      const client = generated(named, language, packageName);
      const allWarnings = [...warnings, ...client.warnings, ...misnamed(client, language, output)];
      warn(allWarnings);

      if (check) file?.assertHolds(client.text, (found) => isReleasedClient(found, named, language, packageName));
      else file?.write(client.text);
      const { species, methods } = schema;
      if (options.json) {
        const result = file === undefined ? { file: null, code: client.text } : { file: output, code: null };
        await printJson({ service: named.name, language: language.name, species, ...result, warnings: allWarnings });
      } else if (file === undefined) await printData(new TextEncoder().encode(client.text));
      if (file !== undefined && !check) {
        say(`${output}: ${counted(Object.keys(methods).length, "method")}, species ${species}`);
      }
    });
}

function parseLanguage(text: string): string {
  const language = languageNamed(text);
  if (language !== undefined) return language.name;
  throw new UsageError(`expected one of ${NAMES.join(", ")}, found ${jsonText(text)}.${didYouMean(text, NAMES)}`);
}

function chosenLanguage(name: string | undefined, output: string | undefined): Language {
  const language = name !== undefined ? languageNamed(name) : languageOfFile(output ?? "");
  if (language === undefined) throw new UsageError(`name a language with --language: ${NAMES.join(", ")}`);
  return language;
}

function languageOfFile(path: string): Language | undefined {
  return LANGUAGES.find(({ extension }) => extension === extname(path).toLowerCase());
}

function generated(schema: Schema, language: Language, packageName: string | undefined): GeneratedClient {
  try {
    return generateClient(schema, language, packageName);
  } catch (error) {
    throw error instanceof CellError && error.code === "INVALID_ARGUMENT" ? new UsageError(error.message) : error;
  }
}

function misnamed({ requiredFileName }: GeneratedClient, language: Language, output: string | undefined): string[] {
  if (output === undefined) return [];
  const expected = languageOfFile(output) ?? language;
  if (expected !== language) {
    return [`${output}: the client is in ${language.name}, but the file's extension is that of ${expected.name}`];
  }
  const name = basename(output);
  const problem = (requiredFileName ?? name) === name
    ? language.fileNameProblem?.(name)
    : `it compiles only under the name ${requiredFileName}`;
  return problem === undefined ? [] : [`${output}: ${problem}`];
}
