import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Model, Operation, Parameter, Shape } from "../../../../lib/codegen/mod.ts";
import { isCopied, rustMethodNames, rustService, type RustTypes } from "../../../../lib/codegen/rust/mod.ts";
import { CLIENTS, type Driver } from "../suite/driver_interface.ts";

const SOURCES = ["main.rs", "dispatch.rs", "executor.rs", "own_cases.rs"];
const STRICT = ["--edition", "2024", "-D", "warnings"];
/** The oldest compiler that a client is for. With a newer one, clippy knows what that lacks. */
const CLIPPY_CONFIG = 'msrv = "1.100"\n';

/** An expression that lends what `value` refers to, as a method takes it. */
function lent(shape: Shape, value: string): string {
  if (shape.kind === "nullable") return `${value}.as_ref().map(|value| ${lent(shape.of, "value")})`;
  return isCopied(shape) ? `*${value}` : `std::borrow::Borrow::borrow(${value})`;
}

function argument({ shape, form, isOptional }: Parameter, index: number, types: RustTypes): string {
  const codec = types.codec(shape);
  if (form === "stream") return `items::<${codec}>(command)`;
  if (form === "rest") return `&rest::<${codec}>(command, ${index})`;
  const value = `argument::<${codec}>(command, ${index})`;
  return isOptional ? `${value}.as_ref().map(|value| ${lent(shape, "value")})` : lent(shape, `(&${value}.unwrap())`);
}

/** A function that calls a method by its name on the wire. */
function dispatcher(model: Model): string {
  const { types } = rustService(model, () => {});
  const names = rustMethodNames(model, types);
  const arm = ({ name, index, params, result, isResultStream }: Operation): string => {
    const call = `client.${names[index]}(${params.map((param, at) => argument(param, at, types)).join(", ")})`;
    return `"${name}" => |client, command| ${isResultStream ? "stream" : "call"}::<${types.codec(result)}>(${call}),`;
  };
  return `type Client = ${types.clientName};
fn method(name: &str) -> fn(&Client, &Command) -> Items {
match name {
${model.methods.map(arm).join("\n")}
_ => panic!("no method {name}"),
}}
`;
}

/** Rust, compiled by rustc alone. */
export const driver: Driver = {
  language: "rust",
  tools: ["rustc", "rustfmt", "clippy-driver"],
  ownCases: [...readFileSync(join(import.meta.dir, "own_cases.rs"), "utf8").matchAll(/^ {8}"(.+)" => /gm)]
    .map(([, name]) => name!),
  async build({ folder, root, models, generate, write, run }) {
    for (const file of SOURCES) write(file, readFileSync(join(import.meta.dir, file), "utf8"));
    for (const client of CLIENTS) {
      await generate(client, `${client}.rs`);
      write(`${client}_methods.rs`, dispatcher(models[client]));
    }
    await run(["rustc", ...STRICT, "-C", "debuginfo=0", "-C", "codegen-units=2", "main.rs", "-o", "program"]);
    const own = join(root, "lib/codegen/rust");
    const library = [...STRICT, "--crate-type", "lib", "--emit", "metadata", "--out-dir", folder];
    write("clippy.toml", CLIPPY_CONFIG);
    write(
      "library.rs",
      "#![forbid(unsafe_code)]\n#![allow(uncommon_codepoints, mixed_script_confusables)]\npub mod names;\n",
    );
    return {
      programs: [{ command: [join(folder, "program")] }],
      checks: {
        rustfmt: () =>
          run([
            ...["rustfmt", "--check", "--config-path", own, join(own, "runtime/mod.rs")],
            ...[...SOURCES.map((file) => join(import.meta.dir, file)), "types.rs"],
          ]),
        "clippy on the runtime": () =>
          run(["clippy-driver", ...library, join(own, "runtime/mod.rs")], { env: { CLIPPY_CONF_DIR: folder } }),
        "a client in a library that forbids unsafe code": () => run(["clippy-driver", ...library, "library.rs"]),
      },
    };
  },
};
