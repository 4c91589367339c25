import { Option } from "@commander-js/extra-typings";
import { basename, extname } from "node:path";
import { CellError, counted, didYouMean, jsonText, plainName, UsageError } from "../../lib/base/mod.ts";
import {
  DEFAULT_BOUNDS,
  embeddedC,
  generateClient,
  type GeneratedClient,
  type Language,
  languageNamed,
  LANGUAGES,
  VALUE_BYTES_MAX,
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
import { isOpenName, keyedName, parseOpenName } from "../../lib/service/mod.ts";
import { warnUntrustedFiles } from "./warn_untrusted_files.ts";

const NAMES = LANGUAGES.map(({ name }) => name);

/** `cell generate` */
export function command(): AnyCommand {
  return createCommand("generate", {
    description: "Write a typed client of a service: one file, with nothing to install.",
    examples: [
      ["cell generate hello -o hello.py", "the extension says the language"],
      ["cell generate hello -o hello.py --check", "in CI: is the file up to date?"],
    ],
  })
    .argument("<service|file>", "a service, its .ts file or folder, or a .json schema")
    .addOption(new Option("-l, --language <name>", "the client's language").choices(NAMES).argParser(parseLanguage))
    .option("-o, --output <file>", "write this file instead of printing the code")
    .option("-n, --name <name>", "the service that it calls (default: the source's)", parseServiceName)
    .option("--package <name>", "its package in Go and Java, its prefix in C")
    .option("--embedded", "C for microcontrollers: no heap, calls the gateway")
    .option("--max-length <bytes>", `its bound on strings (default: ${DEFAULT_BOUNDS.maxLength})`, parseBound)
    .option("--max-items <count>", `its bound on lists (default: ${DEFAULT_BOUNDS.maxItems})`, parseBound)
    .addOption(new Option("--check", "write nothing; exit with 1 if the file is out of date").conflicts("force"))
    .option("--force", "replace a foreign file, or despite a new clash of names")
    .option("--json", "print { service, language, species, file, code, ... }")
    .action(async (reference, options) => {
      const { check, force } = options;
      const output = options.output === "-" ? undefined : options.output;
      if (output === "") throw new UsageError("--output: expected the name of a file, found nothing");
      if (output === undefined && (check || force)) {
        throw new UsageError(`${check ? "--check" : "--force"} is about a file: name it with --output`);
      }
      const chosen = chosenLanguage(options.language, output);
      if (options.package !== undefined && !chosen.hasPackages) {
        throw new UsageError(`--package: a ${chosen.name} client has no package; its file's name is its module's`);
      }
      const file = output === undefined ? undefined : new ClientFile(output);
      const language = embeddedIfAsked(chosen, options, file);

      warnUntrustedFiles([reference].filter(isFile));
      const { schema, path, warnings = [] } = await readReference(reference);
      if (path !== undefined) file?.assertIsNot(path);
      if (!force) file?.assertGenerated();
      const named = { ...schema, name: options.name ?? plainName(schema.name, currentStage()) };
      const packageName = options.package ?? (language.hasPackages && file?.packageName);
      // A nickname means nothing on another machine, and the bare name would be a service of this cluster.
      const isOpen = options.name === undefined && path === undefined && isOpenName(reference);
      if (isOpen && language !== chosen) {
        throw new UsageError(
          `--embedded calls a gateway, which does not offer ${reference}: name a service with --name`,
        );
      }
      const service = isOpen ? keyedName(parseOpenName(reference)!) : named.name;
      const client = generated(named, language, packageName, service);
      if (!check && !force) file?.assertNoNewClash(client);
      const allWarnings = [...warnings, ...client.warnings, ...misnamed(client, language, output)];
      warn(allWarnings);

      if (check) file?.assertHolds(client.text);
      else file?.write(client.text);
      const { species, methods } = schema;
      if (options.json) {
        const result = file === undefined ? { file: null, code: client.text } : { file: output, code: null };
        await printJson({ service, language: language.name, species, ...result, warnings: allWarnings });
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

function parseBound(text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) < VALUE_BYTES_MAX) return Number(text);
  throw new UsageError(`expected a whole number from 1 to ${VALUE_BYTES_MAX - 1}, found ${jsonText(text)}`);
}

/** Returns the generator of embedded clients if the options ask for it, or if the file is such a client already. */
function embeddedIfAsked(
  language: Language,
  { embedded, maxLength, maxItems }: { embedded?: true; maxLength?: number; maxItems?: number },
  file: ClientFile | undefined,
): Language {
  if (embedded && language.name !== "c") throw new UsageError(`--embedded is for C, and not for ${language.name}`);
  const earlier = language.name === "c" ? file?.embeddedBounds : undefined;
  const bounds = earlier ?? (embedded && DEFAULT_BOUNDS);
  if (bounds) return embeddedC({ maxLength: maxLength ?? bounds.maxLength, maxItems: maxItems ?? bounds.maxItems });
  if ((maxLength ?? maxItems) !== undefined) throw new UsageError("--max-length and --max-items need --embedded");
  return language;
}

function languageOfFile(path: string): Language | undefined {
  return LANGUAGES.find(({ extension }) => extension === extname(path).toLowerCase());
}

function generated(
  schema: Schema,
  language: Language,
  packageName: string | undefined,
  service: string,
): GeneratedClient {
  try {
    return generateClient(schema, language, packageName, service);
  } catch (error) {
    throw error instanceof CellError && error.code === "INVALID_ARGUMENT" ? new UsageError(error.message) : error;
  }
}

function misnamed({ requiredFileName }: GeneratedClient, language: Language, output: string | undefined): string[] {
  if (output === undefined) return [];
  const expected = languageOfFile(output) ?? language;
  if (expected.name !== language.name) {
    return [`${output}: the client is in ${language.name}, but the file's extension is that of ${expected.name}`];
  }
  const name = basename(output);
  const problem = (requiredFileName ?? name) === name
    ? language.fileNameProblem?.(name)
    : `it compiles only under the name ${requiredFileName}`;
  return problem === undefined ? [] : [`${output}: ${problem}`];
}
