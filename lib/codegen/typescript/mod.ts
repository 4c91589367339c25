/**
 * Clients in TypeScript, for Node 20 and later, Bun and Deno.
 *
 * **The runtime is the npm module's**: its RPC client, codecs, balancer and retries, bundled when Cell is built
 * (`embed_runtime.ts`). It is driven by the schema, so the generator writes only types and one line for each method. Unlike
 * the other languages' runtimes it checks constraints too, which are JavaScript's anyway.
 *
 * **The types are those of `cell:NAME`**, from the same printer. The model has no use here: it does not tell a `Set` from an
 * array, or null from undefined.
 *
 * The client holds the runtime as a string. As code it would need `@ts-nocheck`, which also turns off the check of the
 * generated types.
 */
import { jsonText } from "../../base/mod.ts";
import { numberFormats, type Schema, TypePrinter } from "../../schema/mod.ts";
import { type Language, lines } from "../model/mod.ts";
import { runtimeText } from "./embed_runtime.ts" with { type: "macro" };
import { clientClass } from "./typescript_class.ts";
import { typeNames } from "./typescript_names.ts";

/** The schema keys that are only documentation, if their value is a string. */
const DESCRIPTIONS: ReadonlySet<string> = new Set(["doc", "title", "deprecated"]);

/** The generator of TypeScript clients. */
export const typescript: Language = {
  name: "typescript",
  aliases: ["ts"],
  extension: ".ts",
  lineComment: "//",
  generate({ schema, calledName }, { warn }) {
    const printer = new TypePrinter(schema.types, "types", typeNames(schema, warn));
    return lines(
      formatAliases(schema),
      Object.entries(schema.types).map(([name, definition]) => printer.definition(name, definition, "", "export ")),
      clientClass(schema, printer, warn),
      "",
      "/** What the client was compiled against. */",
      `const SCHEMA: string = ${jsonText(withoutDescriptions({ ...schema, name: calledName }))};`,
      "",
      runtimeText(),
    );
  },
};

function formatAliases(schema: Schema): string[] {
  return numberFormats(schema).map((format) =>
    `export type ${format} = ${format === "i64" || format === "u64" ? "bigint" : "number"};\n`
  );
}

function withoutDescriptions(schema: Schema): string {
  return JSON.stringify(schema, (key, value) => DESCRIPTIONS.has(key) && typeof value === "string" ? undefined : value);
}
