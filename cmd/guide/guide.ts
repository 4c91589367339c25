import { dirname } from "node:path";
import { didYouMean, OutcomeError, UsageError } from "../../lib/base/mod.ts";
import { HELP_WIDTH } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { printLines } from "../terminal/stdout.ts";
import { stdoutWidth } from "../terminal/tty.ts";
import { type GuidePage, guidePages, topicOf } from "./pages.ts";
import { renderPage } from "./render_page.ts";

/** The maximum width of a guide page. Longer lines are hard to read, however wide the terminal is. */
const COLUMNS_MAX = 120;
const MENTIONS_MAX = 3;

/** `cell help guide [TOPIC]`: prints the page that `words` name. Without a topic it lists all pages, or those of a folder. */
export async function showGuide(words: readonly string[]): Promise<void> {
  const pages = guidePages();
  const name = words.filter((word) => word !== "--help" && word !== "-h").join(" ");
  const wanted = topicOf(name);
  const page = pages.find(({ topic }) => topic === wanted);
  if (page !== undefined) {
    const columns = Math.min(stdoutWidth() || HELP_WIDTH, COLUMNS_MAX);
    return await printLines([renderPage(page, pages.map(({ path }) => path), columns)]);
  }
  const listed = pages.filter(({ path }) => wanted === "" || dirname(path) === wanted);
  if (listed.length > 0) return await printLines(indexLines(listed));
  const advice = didYouMean(wanted, pages.map(({ topic }) => topic)) || mentionsOf(name, pages);
  throw new OutcomeError(`there is no guide "${name}".${advice} \`cell help guide\` lists all topics.`, EXIT.usage);
}

/** A sentence that names the guides which use a word most often, before the long reference pages; empty if none does. */
function mentionsOf(word: string, pages: readonly GuidePage[]): string {
  const topics = pages
    .map(({ topic, path, markdown }) => ({
      topic,
      isReference: dirname(path) === "reference",
      count: markdown.toLowerCase().split(word.toLowerCase()).length - 1,
    }))
    .filter(({ count }) => count > 0)
    .sort((one, other) => Number(one.isReference) - Number(other.isReference) || other.count - one.count)
    .slice(0, MENTIONS_MAX).map(({ topic }) => topic);
  return topics.length === 0 ? "" : ` These guides mention it: ${topics.join(", ")}.`;
}

/** For `cell help WORD`, where the word is no command: throws a UsageError with the right command line if it is a topic. */
export function assertNoGuideTopic(word: string): void {
  if (!guidePages().some(({ topic }) => topic === topicOf(word))) return;
  throw new UsageError(`there is no command "${word}". Did you mean \`cell help guide ${topicOf(word)}\`?`);
}

function indexLines(pages: readonly GuidePage[]): string[] {
  const width = Math.max(...pages.map(({ topic }) => topic.length));
  const groups = Map.groupBy(pages, ({ path }) => path.replace(/[/.].*/, ""));
  return [
    ...[...groups].flatMap(([group, members]) => [
      stdoutStyle().bold(group),
      ...members.map(({ topic, title }) => `  ${topic.padEnd(width)}  ${title}`),
      "",
    ]),
    "`cell help guide TOPIC` shows a page, such as: cell help guide https | less",
  ];
}
