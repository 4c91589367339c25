import { join } from "node:path";
import { type GuidePage, topicOf } from "./pages.ts";

/** A fenced or indented block of code. It is one group, so `split` returns the blocks at the odd indexes. */
const CODE_BLOCK = /(^ *```[^]*?^ *```$|(?<=\n\n)(?: {4}.*\n)+)/m;
const CODE_SPAN = /``.+?``|`[^`]+`/gs;
const CODE_SPAN_OR_LINK = /``[^]+?``|`[^`]+`|!?\[((?:`[^`]+`|[^[\]`])*)\]\(([^)#:]*)(?:#[^)]*)?\)/g;
/** The frame that Bun's renderer draws around a block of code. */
const FRAMED_CODE = /^ *\+-(?: \S+)?\n([^]*?)\n *\+-$/gm;

/** A page as plain text, wrapped at `columns`. A link to one of `paths` becomes the command that shows that page. */
export function renderPage(
  { path, markdown }: Pick<GuidePage, "path" | "markdown">,
  paths: readonly string[],
  columns: number,
): string {
  const rewriteLink = (found: string, text: string | undefined, target: string): string => {
    if (text === undefined) return found;
    if (target === "") return text;
    const linked = join(path, "..", target);
    if (!paths.includes(linked)) return `${text} (${join("docs", linked)} in Cell's source)`;
    const command = `\`cell help guide ${topicOf(linked)}\``;
    return text.endsWith(".md") ? command : `${text} (${command})`;
  };
  // The renderer drops the backticks of a span, which are its only mark in plain text. A second pair keeps them.
  const rewriteProse = (prose: string): string =>
    prose.replace(CODE_SPAN_OR_LINK, rewriteLink).replace(
      CODE_SPAN,
      (span) => span.startsWith("``") ? span : `\`\` ${span} \`\``,
    );
  const source = markdown.replace(/^<!--.*-->/, "").split(CODE_BLOCK)
    .map((part, index) => index % 2 === 0 ? rewriteProse(part) : part).join("");
  // Code is indented instead of framed, so that the reader can copy it.
  return Bun.markdown.ansi(source, { colors: false, columns })
    .replace(FRAMED_CODE, (_, code: string) => code.replace(/^( *)\| ?/gm, "$1    ")).trim();
}
