import { dirname, relative } from "node:path";
import type { AddedProperty } from "./added_properties.ts";
import type { TaggedType } from "./find_tags.ts";

/** Returns a quoted specifier with which `from` imports the TypeScript file `file` under any module resolution mode. */
export function specifierOf(file: string, from: string): string {
  const path = relative(dirname(from), file).replace(/\.([cm]?)tsx?$/, ".$1js");
  return JSON.stringify(path.startsWith("../") ? path : `./${path}`);
}

/**
 * Generates a declaration file for `path` that adds the properties to their types by declaration merging. Undefined if
 * there are no properties.
 */
export function declarationText(path: string, added: readonly AddedProperty[]): string | undefined {
  if (added.length === 0) return undefined;
  const formats = [...new Set(added.flatMap(({ formats }) => formats))].sort();
  return [
    "// Written by `cell expand`. Do not edit it; commit it with .cell/expand.lock.",
    // The file must be a module in order to augment another module.
    formats.length === 0 ? "export {};" : `import type { ${formats.join(", ")} } from "cell";`,
    ...[...Map.groupBy(added, ({ tag }) => tag.on.file)].flatMap(([file, ofFile]) => [
      "",
      `declare module ${specifierOf(file, path)} {`,
      ...[...Map.groupBy(ofFile, ({ tag }) => tag.on)].sort(([a], [b]) => a.name < b.name ? -1 : 1)
        .flatMap(([type, properties]) => interfaceLines(type, properties)),
      "}",
    ]),
    "",
  ].join("\n");
}

function interfaceLines({ name, declaration }: TaggedType, properties: readonly AddedProperty[]): string[] {
  // A merged declaration may omit the constraints and defaults of type parameters, whose names may be out of scope
  // here.
  const parameters = declaration.typeParameters?.map((parameter) => parameter.name.text).join(", ");
  return [
    `  interface ${name}${parameters === undefined ? "" : `<${parameters}>`} {`,
    ...properties.map(({ text, tag }) => `    ${text}; // ${tag.macro}`),
    "  }",
  ];
}
