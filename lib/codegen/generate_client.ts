import { type Schema } from "../schema/mod.ts";
import { header } from "./generated_file_banner.ts";
import { type Language, modelOf } from "./model/mod.ts";

/** A generated client. */
export interface GeneratedClient {
  readonly text: string;
  readonly warnings: readonly string[];
  /** The warning of each clash of two names, and the numbered identifier that one of them got. */
  readonly clashes: ReadonlyMap<string, string>;
  /** The name that the file must have, if its compiler demands one. */
  readonly requiredFileName: string | undefined;
}

/** Generates the client of a schema. Throws INVALID_ARGUMENT for a package name that the language does not allow. */
export function generateClient(
  schema: Schema,
  language: Language,
  packageName?: string,
  calledName: string = schema.name,
): GeneratedClient {
  const model = { ...modelOf(schema), calledName };
  const warnings = new Set<string>();
  const clashes = new Map<string, string>();
  const warn = (message: string, numbered?: string): void => {
    warnings.add(message);
    if (numbered !== undefined) clashes.set(message, numbered);
  };
  const body = language.generate(model, { warn, ...packageName !== undefined && { packageName } });
  return {
    text: header(language.lineComment, schema.name, schema.species, packageName) + body,
    warnings: [...warnings],
    clashes,
    requiredFileName: language.requiredFileName?.(model),
  };
}
