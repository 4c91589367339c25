/**
 * The Java client: one class, with the service's types and the runtime as its members. So a program may have any number
 * of clients, also in one package.
 *
 * An object is a record, a union a sealed interface, a stream an `Iterator`. Each type has a codec that is put together
 * from the runtime's, without reflection, when the type is first used.
 *
 * `runtime/` compiles by itself. `java_runtime.ts` joins its files. Its types are called `Cell...` and `Wire...`, which
 * leaves the common words to the service.
 */
import { jsonText } from "../../base/mod.ts";
import { type Language, type LanguageOptions, type Lines, lines, type Model, refuse } from "../model/mod.ts";
import { clientMembers, methodTable } from "./java_client.ts";
import { typesOf } from "./java_declarations.ts";
import { clientName, JavaNames } from "./java_names.ts";
import { RUNTIME_IMPORTS, RUNTIME_TYPES } from "./java_runtime.ts";
import { codecField, type JavaType } from "./java_type_expressions.ts";
import { block, inAscii, isPackageName, javadoc, spaced } from "./java_syntax.ts";

export { javaModels } from "./java_models.ts";

/** The generator of clients for Java 17 or later. */
export const java: Language = {
  name: "java",
  aliases: [],
  extension: ".java",
  lineComment: "//",
  hasPackages: true,
  requiredFileName: (model) => `${clientName(model)}.java`,
  generate,
};

function generate(model: Model, { packageName, warn }: LanguageOptions): string {
  if (packageName !== undefined && !isPackageName(packageName)) {
    refuse(
      `--package: expected the name of a Java package, such as com.example.orders, found ${jsonText(packageName)}`,
    );
  }
  const names = new JavaNames(model, clientName(model), warn);
  const types = model.declarations.flatMap((declaration) => typesOf(declaration, names, warn));
  const summary = `Calls the service ${model.name}. Many threads may use one client at once.\n` +
    "A failed call throws `CellError`. Interrupting a thread cancels the call that it waits for.";
  const members = spaced(
    ...clientMembers(model, names),
    ...types.map(({ declaration }) => declaration),
    "// ---- How the types and methods of this service travel ----",
    codecTable(types),
    methodTable(model, names),
    "// ---- The runtime, which is the same in every client ----",
    ...RUNTIME_TYPES,
  );
  const file = spaced(packageName !== undefined && `package ${packageName};`, RUNTIME_IMPORTS, [
    javadoc({ ...model.doc, lines: [summary, "", ...model.doc.lines] }),
    block(`public final class ${names.client} implements AutoCloseable`, members),
  ]);
  return `${inAscii(lines(file))}\n`;
}

function codecTable(types: readonly JavaType[]): Lines {
  const fields = types.map(({ name }) => [
    `static final WireCodec<${name}> ${codecField(name)} =`,
    `    WireCodec.declared(${name}.class, WireTypes::define${name});`,
  ]);
  const definitions = types.map(({ name, codec }) => block(`private static WireCodec<${name}> define${name}()`, codec));
  return types.length > 0 && block("private static final class WireTypes", spaced(fields, ...definitions));
}
