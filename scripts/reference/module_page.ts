/** The reference of the modules `cell` and `cell/test`, from the declarations that editors get. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";

const DECLARATION_FILES = ["sdk/cell.d.ts", "sdk/mocks.d.ts"];

/** The Markdown blocks of `module.md`. */
export function modulePage(): string[] {
  const modules = DECLARATION_FILES.flatMap((path) => {
    const text = readFileSync(join(import.meta.dir, "../..", path), "utf8");
    return ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true).statements.filter(ts.isModuleDeclaration);
  });
  return [
    "<!-- `make reference` writes this page from the declarations in sdk. Change those. -->",
    "# The modules cell and cell/test",
    "The guides to [writing](../services/writing.md), [calling](../services/calling.md) and " +
    "[testing](../services/testing.md) services have examples.",
    modules.map(indexItem).join("\n"),
    ...modules.flatMap((module) => [
      `## \`${module.name.text}\``,
      docOf(module),
      ...exportsOf(module).filter(isValue).flatMap(entryOf),
    ]),
    ...modules.flatMap((module) => [
      `## The types of \`${module.name.text}\``,
      ...exportsOf(module).filter((node) => !isValue(node)).flatMap(entryOf),
    ]),
  ];
}

function indexItem(module: ts.ModuleDeclaration): string {
  const links = exportsOf(module).filter(isValue).map(nameOf).map((name) => `[\`${name}\`](#${name.toLowerCase()})`);
  return `- \`${module.name.text}\` exports ${links.join(", ")}.`;
}

function exportsOf({ body }: ts.ModuleDeclaration): ts.DeclarationStatement[] {
  return (body as ts.ModuleBlock).statements.filter(ts.isDeclarationStatement)
    .filter((node) => ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Export);
}

function isValue(node: ts.Node): boolean {
  return ts.isFunctionDeclaration(node) || ts.isClassDeclaration(node);
}

function nameOf({ name }: ts.DeclarationStatement): string {
  return name!.text;
}

/** The last doc comment before a declaration. TypeScript's own parser would end the text at the first `@`. */
function docOf(node: ts.DeclarationStatement): string {
  const comment = node.getFullText().slice(0, node.getLeadingTriviaWidth()).match(/(?<=\/\*\*)[^]*?(?=\*\/)/g)?.at(-1);
  if (comment === undefined) throw new Error(`writing the reference: ${nameOf(node)} has no doc comment`);
  return comment.replace(/^ *\* ?/gm, "").trim();
}

function entryOf(node: ts.DeclarationStatement): string[] {
  // The brand of a number type is no part of its use.
  const code = node.getText().replace(/^export /, "").replace(/ & \{ readonly __cellNumber.*\}/, "");
  return [`### \`${nameOf(node)}\``, docOf(node), `\`\`\`ts\n${code}\n\`\`\``];
}
