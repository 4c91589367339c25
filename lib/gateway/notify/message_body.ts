import { CONTROLS, counted, shortened } from "../../base/mod.ts";
import { isBad, type Message } from "./core/mod.ts";

/**
 * The maximum text size, leaving space for the last line and the code fence. Discord allows 2,000 characters, and ntfy
 * 4,096 bytes.
 */
const TEXT_BYTES_MAX = 1900;
const LINE_LENGTH_MAX = 300;
const DISCORD_SUPPRESS_EMBEDS = 4;
const CONTROL_RUNS = new RegExp(`[${CONTROLS}\\u2028\\u2029]+`, "gu");

/** The request headers. They make ntfy show the `message` field instead of the raw JSON. */
export const BODY_HEADERS = { "Content-Type": "application/json", "X-Template": "yes", "X-Message": "{{.message}}" };

/** The lines of a message. If they do not fit, the problems lose details first. */
export function linesOf({ began, ended }: Message): string[] {
  const withDetails = (count: number): string[] => [
    ...began.flatMap((problem) => [
      `${isBad(problem) ? "Problem" : "Warning"}: ${problem.title}`,
      ...problem.details.slice(0, count).map((one) => `  ${one}`),
    ]),
    ...ended.map(({ title }) => `Resolved: ${title}`),
  ];
  return [Infinity, 8, 1].map(withDetails).find((lines) => fitting(lines).length === lines.length) ?? withDetails(0);
}

/** The JSON for Slack (`text`), Discord (`content`) and ntfy (`message`). None of them reads markup or a mention in it. */
export function bodyOf(lines: readonly string[]): string {
  const shown = fitting(lines);
  const omitted = lines.length - shown.length;
  const message = [...shown, ...omitted > 0 ? [`and ${counted(omitted, "more line")}`] : []].join("\n");
  const escaped = message.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
  return JSON.stringify({
    message,
    // The zero-width space keeps a bare @channel from being a mention.
    text: escaped.replace(/@(?=\p{L})/gu, "@\u200b"),
    mrkdwn: false,
    unfurl_links: false,
    unfurl_media: false,
    content: `\`\`\`\n${message.replaceAll("`", "'")}\n\`\`\``,
    allowed_mentions: { parse: [] },
    flags: DISCORD_SUPPRESS_EMBEDS,
  });
}

function fitting(lines: readonly string[]): string[] {
  let bytes = 0;
  return lines.map((line) => shortened(line.replace(CONTROL_RUNS, " "), LINE_LENGTH_MAX).toWellFormed())
    .filter((line) => (bytes += Buffer.byteLength(line) + 1) <= TEXT_BYTES_MAX);
}
