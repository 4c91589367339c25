import { lines, type MacroTargetLanguage, snakeCase, typeModelOf, unreported } from "../model/mod.ts";
import value from "./runtime/value.rs" with { type: "text" };
import { declarationOf } from "./rust_declaration.ts";
import { ALLOWED, ALLOWED_OF_SCHEMA, block, KEYWORDS } from "./rust_syntax.ts";
import { RustTypes } from "./rust_types.ts";

/**
 * The Rust source of the enum `Value`, which represents TypeScript's `unknown`. It is taken from the client runtime,
 * without its methods.
 */
const VALUE = `/// Anything that can cross the wire.\n${/^#\[derive.*\npub enum Value \{[^]*?^\}/m.exec(value)![0]}`;

/** The file names that are special to Cargo. */
const SPECIAL_FILES = ["build", "lib", "main"];

/** Generates a module with a type's Rust structs and enums, as in a client. */
export const rustModels: MacroTargetLanguage = {
  lineComment: "//",
  defaultFileName(typeName) {
    const module = snakeCase(typeName);
    return `${module}${[...KEYWORDS, ...SPECIAL_FILES].includes(module) ? "_model" : ""}.rs`;
  },
  generate(input) {
    const types = new RustTypes(typeModelOf(input), unreported);
    const declarations: string[] = [];
    for (const shape of types.used) declarations.push(declarationOf(shape, types).type);
    if (declarations.some((text) => /\bValue\b/.test(text))) declarations.push(VALUE);
    return lines(
      "#[allow(unused_imports, unreachable_pub)]",
      "pub use self::types::*;",
      "",
      "#[rustfmt::skip]",
      `#[allow(${ALLOWED})]`,
      `#[allow(${ALLOWED_OF_SCHEMA})]`,
      block("mod types", [
        "use std::collections::BTreeMap;",
        "use std::time::SystemTime;",
        declarations.map((text) => ["", text]),
      ]),
      "",
    );
  },
};
