import type { Schema } from "../schema/mod.ts";
import { header } from "./generated_file_banner.ts";
import { type Language, modelOf, type ReleasedVersion } from "./model/mod.ts";

/** A generated client. */
export interface GeneratedClient {
  readonly text: string;
  readonly warnings: readonly string[];
  /** The name that the file must have, if its compiler demands one. */
  readonly requiredFileName: string | undefined;
}

/** Generates the client of a schema. Throws INVALID_ARGUMENT for a package name that the language does not allow. */
export function generateClient(
  schema: Schema,
  language: Language,
  packageName?: string,
  asVersion?: ReleasedVersion,
): GeneratedClient {
  const model = modelOf(schema, asVersion);
  const warnings = new Set<string>();
  const warn = (message: string): void => void warnings.add(message);
  const body = language.generate(model, { warn, asVersion, ...packageName !== undefined && { packageName } });
  return {
    text: header(language.lineComment, schema.name, schema.species, packageName) + body,
    warnings: [...warnings],
    requiredFileName: language.requiredFileName?.(model),
  };
}
