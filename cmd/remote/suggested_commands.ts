/**
 * A suggested command without `--remote` would act on this machine. Most suggestions come from the server, which may be
 * older, and some are meant for a third machine. So they stay as they are, and a last line names the option.
 */
import { onPrinted } from "../terminal/printed_text.ts";
import { say } from "../terminal/stderr.ts";

/** Matches a command without `--remote` or `--help` before its quotation or clause ends. */
const LOCAL_COMMAND = /(?<![\w/.-]|sudo )cell ([a-z]+)\b(?!(?:(?!\b[.,;] )[^`\n]){0,200}--(?:remote|help))/g;

/** Prints that line at the exit, if this process has suggested one of the commands `names`. */
export function remindOfRemote(host: string, names: readonly string[]): void {
  let isNeeded = false;
  onPrinted((text) => isNeeded ||= suggestsWithoutRemote(text, names));
  process.on("exit", () => {
    if (isNeeded) say(`To run the suggested cell commands on ${host}, add: --remote ${host}`);
  });
}

/** Whether `text` has one of the commands `names` in a form that needs `--remote`. */
export function suggestsWithoutRemote(text: string, names: readonly string[]): boolean {
  return Bun.stripANSI(text).matchAll(LOCAL_COMMAND).some(([, name]) => names.includes(name!));
}
