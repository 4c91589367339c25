/** The reference of the modules `cell` and `cell/test`, from the declarations that editors get. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";

const DECLARATION_FILES = ["sdk/cell.d.ts", "sdk/mocks.d.ts"];
/** Types that only the compiler computes with. The page says what they mean, and leaves their code to the editor. */
const COMPUTED_TYPES: ReadonlySet<string> = new Set(["TypedClient", "Handlers"]);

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
    ...modules.flatMap((module) => [
      `## \`${module.name.text}\``,
      docOf(module),
      ...exportsOf(module).filter(isValue).flatMap(entryOf),
    ]),
    ...modules.flatMap((module) => {
      const types = exportsOf(module).filter((node) => !isValue(node));
      return [
        `## The types of \`${module.name.text}\``,
        types.filter(isShortAlias).map(aliasItem).join("\n"),
        ...types.filter((node) => !isShortAlias(node)).flatMap(entryOf),
      ];
    }),
  ];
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

function isShortAlias(node: ts.DeclarationStatement): boolean {
  return ts.isTypeAliasDeclaration(node) && !node.getText().includes("\n");
}

/** The last doc comment before a node. TypeScript's own parser would end the text at the first `@`. */
function commentOf(node: ts.Node): string | undefined {
  return node.getFullText().slice(0, node.getLeadingTriviaWidth()).match(/(?<=\/\*\*)[^]*?(?=\*\/)/g)?.at(-1)
    ?.replace(/^ *\* ?/gm, "").replace(/@default (.*)/, (_, value: string) => `Default: ${value.trim()}.`).trim();
}

function docOf(node: ts.DeclarationStatement): string {
  const comment = commentOf(node);
  if (comment === undefined) throw new Error(`writing the reference: ${nameOf(node)} has no doc comment`);
  return comment;
}

/** A declaration without what is no part of its use: its modifiers, and the brand of a number type. */
function codeOf(node: ts.Node): string {
  return node.getText().replace(/^export /, "").replace(/ & \{ readonly __cellNumber.*\}/, "")
    .replace(/readonly (?=[\w[]+\??:)/g, "");
}

function oneLine(code: string): string {
  return code.replace(/\s+/g, " ").replace(/(?<=[:=]) \|/g, "").replace(/(?<=\() |,? (?=\))|;$/g, "");
}

function aliasItem(node: ts.DeclarationStatement): string {
  return `- \`${oneLine(codeOf(node)).replace(/^type /, "")}\`: ${docOf(node)}`;
}

function entryOf(node: ts.DeclarationStatement): string[] {
  const heading = `### \`${nameOf(node)}\``;
  if (COMPUTED_TYPES.has(nameOf(node))) return [heading, docOf(node)];
  if (!ts.isInterfaceDeclaration(node)) return [heading, docOf(node), `\`\`\`ts\n${codeOf(node)}\n\`\`\``];
  const generic = node.typeParameters?.map(codeOf).join(", ");
  const parents = node.heritageClauses?.flatMap(({ types }) => types.map((type) => `\`${codeOf(type)}\``));
  return [
    heading,
    `${generic ? `\`${nameOf(node)}<${generic}>\`: ` : ""}${docOf(node)}`,
    parents ? `It extends ${parents.join(" and ")}.` : "",
    memberList(node.members),
  ];
}

/** A list with an item for each member. Members without a comment share the first item. */
function memberList(members: readonly ts.TypeElement[]): string {
  const shown = members.filter(({ name }) => !name?.getText().startsWith("__"));
  const plain = shown.filter((member) => !member.getFullText().includes("/**"));
  return [
    ...plain.length > 0 ? [plain.map((member) => `\`${oneLine(codeOf(member))}\``).join(", ")] : [],
    ...shown.filter((member) => !plain.includes(member)).map(memberText),
  ].map((item) => `- ${item.replaceAll("\n", "\n  ")}`).join("\n");
}

function memberText(member: ts.TypeElement): string {
  const inner = literalOf(member);
  const hasInnerComments = inner?.getText().includes("/**");
  const code = oneLine(hasInnerComments ? codeOf(member).replace(/\{[^]*\}/, "{…}") : codeOf(member));
  const text = [`\`${code}\``, commentOf(member)].filter(Boolean).join(": ");
  return hasInnerComments ? `${text}\n${memberList(inner!.members)}` : text;
}

/** The outermost object type that is written inside a node. */
function literalOf(node: ts.Node): ts.TypeLiteralNode | undefined {
  return ts.isTypeLiteralNode(node) ? node : ts.forEachChild(node, literalOf);
}
