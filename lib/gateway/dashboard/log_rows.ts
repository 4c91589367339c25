import { CONTROLS, escapeControl } from "../../base/mod.ts";
import type { RemoteLogLine } from "../../service/agent_api/mod.ts";
import type { LogRow } from "./overview_types.ts";

const TEXT_LENGTH_MAX = 2000;
const CONTROL = new RegExp(`[${CONTROLS}]`, "gu");

/** The words of a page's filter, in lower case. */
export function wordsOf(match: string): string[] {
  return match.toLowerCase().split(/\s+/).filter((word) => word !== "" && word !== "-");
}

/** A line as the page shows it: without colours, with visible control characters, and cut if it is long. */
export function logRowOf(node: string, { instance, time, stream, text: raw }: RemoteLogLine): LogRow {
  const plain = Bun.stripANSI(raw);
  const cut = plain.length > TEXT_LENGTH_MAX ? `${plain.slice(0, TEXT_LENGTH_MAX).toWellFormed()}…` : plain;
  return {
    time: time.getTime(),
    node,
    instance,
    stream,
    text: cut.replaceAll("\t", "  ").replace(CONTROL, escapeControl),
  };
}
