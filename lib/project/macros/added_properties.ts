import type ts from "typescript";
import { CONTROLS, escapeControl, KIB, shortened, tolerating } from "../../base/mod.ts";
import { type Tag, tagError } from "./find_tags.ts";

/** The maximum length of the text of one property's type. */
export const TYPE_TEXT_LENGTH_MAX = 16 * KIB;
const NAME_LENGTH_MAX = 256;
const SHOWN_LENGTH_MAX = 120;
const IDENTIFIER = /^[A-Za-z_$][\w$]*$/;
const UNPRINTABLE = new RegExp(`[${CONTROLS}\\u2028\\u2029]`, "gu");
const NUMBER_FORMAT = /^(?:[iu](?:8|16|32|64)|f32)$/;

/** A property that a macro adds, safe to be written into a declaration. */
export interface AddedProperty {
  tag: Tag;
  name: string;
  /** The property's declaration, `name: type`, on one line. */
  text: string;
  /** The number formats, such as `u32`, that the property's type imports from "cell". */
  formats: string[];
}

/**
 * Parses the properties in a macro's answer. A name that ends with `?` is optional. Throws INVALID_ARGUMENT for a text
 * that is not exactly one type, or that refers to other modules.
 */
export function addedProperties(compiler: typeof ts, tag: Tag, texts: { [name: string]: string }): AddedProperty[] {
  return Object.entries(texts).map(([key, text]) => {
    const name = key.replace(/\?$/, "");
    if (name === "" || name === "__proto__" || name.length > NAME_LENGTH_MAX || name.search(UNPRINTABLE) !== -1) {
      throw tagError(tag, `${tag.macro} adds ${quoted(name)} to ${tag.on.name}, which cannot be a property's name`);
    }
    const refuse = (why: string) =>
      tagError(tag, `${tag.macro} adds ${name} to ${tag.on.name} with the type ${quoted(text)}, ${why}`);
    if (text.length > TYPE_TEXT_LENGTH_MAX) throw refuse(`which has more than ${TYPE_TEXT_LENGTH_MAX} characters`);
    const type = parseType(compiler, text);
    if (type === undefined) throw refuse("which is not one TypeScript type");
    const nodes = nodesOf(compiler, type);
    if (nodes.some((node) => compiler.isImportTypeNode(node) || compiler.isTypeQueryNode(node))) {
      throw refuse("which uses import() or typeof. Name a type that the file exports, or write it out");
    }
    const formats = nodes.filter(compiler.isTypeReferenceNode).map(({ typeName }) => typeName.getText())
      .filter((word) => NUMBER_FORMAT.test(word));
    const printed = compiler.createPrinter({ removeComments: true, newLine: compiler.NewLineKind.LineFeed })
      .printNode(compiler.EmitHint.Unspecified, type, type.getSourceFile())
      .replace(/\n */g, " ").replace(UNPRINTABLE, escapeControl);
    const written = IDENTIFIER.test(name) ? name : JSON.stringify(name);
    return { tag, name, text: `${written}${name === key ? "" : "?"}: ${printed}`, formats };
  });
}

/** Parses a type. Returns undefined unless the text is exactly one type. */
function parseType(compiler: typeof ts, text: string): ts.TypeNode | undefined {
  const whole = `type Added = (${text}\n);`;
  // A deeply nested text can overflow the parser's stack within the length limit.
  const source = tolerating(
    RangeError,
    () => compiler.createSourceFile("added.ts", whole, compiler.ScriptTarget.Latest, true),
  );
  if (source === undefined) return undefined;
  // The parser's diagnostics have no public API, and creating a program to get them would cost more than the macro.
  const isClean = "parseDiagnostics" in source && Array.isArray(source.parseDiagnostics) &&
    source.parseDiagnostics.length === 0;
  const [alias, ...others] = source.statements;
  if (!isClean || alias === undefined || others.length > 0 || !compiler.isTypeAliasDeclaration(alias)) return undefined;
  return compiler.isParenthesizedTypeNode(alias.type) && alias.type.end === whole.length - 1
    ? alias.type.type
    : undefined;
}

function nodesOf(compiler: typeof ts, root: ts.Node): ts.Node[] {
  const nodes = [root];
  for (const node of nodes) compiler.forEachChild(node, (child) => void nodes.push(child));
  return nodes;
}

/** Quotes untrusted text for a message, on one line and with bounded length. */
export function quoted(text: string): string {
  return JSON.stringify(shortened(text, SHOWN_LENGTH_MAX));
}
