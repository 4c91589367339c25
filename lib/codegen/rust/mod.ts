/**
 * Clients in Rust 1.100, edition 2024: one module, on the standard library alone and without `unsafe`.
 *
 * The file has two private modules, `service` and `runtime`, and exports their public names. It has no inner attribute,
 * so `mod hello;` and `include!` both take it. Two clients in one program are two modules that share nothing.
 *
 * A type implements the runtime's `Codec`, and the codecs of lists, maps and null are generic. So the generator writes
 * code for named types only. Turned down: serde and tokio, which a user would have to add in versions that fit.
 */
import { type Language, type Lines, lines, type Model } from "../model/mod.ts";
import { clientCode, serviceTables } from "./rust_client.ts";
import { declarationOf } from "./rust_declaration.ts";
import { type NamedShape, type RustDeclaration, RustTypes } from "./rust_types.ts";
import { rustRuntime } from "./rust_runtime.ts";
import { ALLOWED, ALLOWED_OF_SCHEMA, block } from "./rust_syntax.ts";

export { rustMethodNames } from "./rust_client.ts";
export { rustModels } from "./rust_models.ts";
export { isCopied, type RustTypes } from "./rust_types.ts";

/** The generator of Rust clients. */
export const rust: Language = {
  name: "rust",
  aliases: ["rs"],
  extension: ".rs",
  lineComment: "//",
  generate(model, { warn }) {
    return lines(
      "#[allow(unused_imports, unreachable_pub)]",
      "pub use self::runtime::{Call, CellError, ClientOptions, Code, Stream, Value};",
      "#[allow(unused_imports, unreachable_pub)]",
      "pub use self::service::*;",
      "",
      "#[rustfmt::skip]",
      `#[allow(${ALLOWED})]`,
      `#[allow(${ALLOWED_OF_SCHEMA})]`,
      block("mod service", rustService(model, warn).code),
      "",
      "#[rustfmt::skip]",
      `#[allow(${ALLOWED})]`,
      block("mod runtime", rustRuntime()),
      "",
    );
  },
};

/** Generates the schema-dependent part of a client. Also returns the names of its types. */
export function rustService(model: Model, warn: (message: string) => void): { code: Lines; types: RustTypes } {
  const types = new RustTypes(model, warn);
  const client = clientCode(model, types);
  const declarations: [NamedShape, RustDeclaration][] = [];
  for (const shape of types.used) declarations.push([shape, declarationOf(shape, types)]);
  const code = [
    "use std::collections::BTreeMap;",
    "use std::fmt;",
    "use std::time::{Duration, SystemTime};",
    "",
    "use super::runtime::{self as rt, Call, ClientOptions, Codec as _, Stream, Value};",
    "",
    client,
    declarations.map(([, { type }]) => ["", type]),
    declarations.map(([shape, declaration]) => ["", codecCode(shape, declaration, types)]),
    "",
    serviceTables(model),
  ];
  return { code, types };
}

function codecCode(shape: NamedShape, { write, read, support }: RustDeclaration, types: RustTypes): Lines {
  const name = types.name(shape);
  return [
    support && [support, ""],
    block(`impl rt::Codec for ${types.codec(shape)}`, [
      `type Value = ${name};`,
      `type View = ${name};`,
      (shape.kind === "enum" || shape.kind === "constant") && "const IS_SMALL: bool = true;",
      "",
      block(`fn write(w: &mut rt::Writer, value: &${name}) -> rt::Checked<()>`, write),
      "",
      block(`fn read(r: &mut rt::Reader<'_>) -> rt::Checked<${name}>`, read),
    ]),
  ];
}
