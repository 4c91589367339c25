import { dirname, relative } from "node:path";
import type { AddedProperty } from "./added_properties.ts";
import type { TaggedType } from "./find_tags.ts";

/** The quoted specifier by which every kind of module resolution finds a TypeScript file from another one. */
export function specifierOf(file: string, from: string): string {
  const path = relative(dirname(from), file).replace(/\.([cm]?)tsx?$/, ".$1js");
  return JSON.stringify(path.startsWith("../") ? path : `./${path}`);
}

/** The text of a module at `path` that merges the properties into their types; undefined without properties. */
export function declarationText(path: string, added: readonly AddedProperty[]): string | undefined {
  if (added.length === 0) return undefined;
  const formats = [...new Set(added.flatMap(({ formats }) => formats))].sort();
  return [
    "// Written by `cell expand`. Do not edit it; commit it with .cell/expand.lock.",
    // Only a module can add to another module.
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
  // A merged declaration may leave out constraints and defaults, whose names it could not always see.
  const parameters = declaration.typeParameters?.map((parameter) => parameter.name.text).join(", ");
  return [
    `  interface ${name}${parameters === undefined ? "" : `<${parameters}>`} {`,
    ...properties.map(({ text, tag }) => `    ${text}; // ${tag.macro}`),
    "  }",
  ];
}
