/**
 * A suggested command without `--remote` would act on this machine. Most suggestions come from the server, which may be
 * older, and some are meant for a third machine. So they stay as they are, and a last line names the option.
 */
import { isatty } from "node:tty";
import { onPrinted } from "../terminal/printed_text.ts";
import { say } from "../terminal/stderr.ts";
import { STDERR } from "../terminal/tty.ts";

/** Matches a command without `--remote` or `--help` before its quotation or clause ends. */
const LOCAL_COMMAND = /(?<![\w/.-]|sudo )cell ([a-z]+)\b(?!(?:(?!\b[.,;] )[^`\n]){0,200}--(?:remote|help))/g;

/** Prints that line to a terminal at the exit, if this process has suggested one of the commands `names`. */
export function remindOfRemote(host: string, names: readonly string[]): void {
  // A script may take the last line for the error, and cron mails any output.
  if (!isatty(STDERR)) return;
  let isNeeded = false;
  onPrinted((text) => isNeeded ||= suggestsWithoutRemote(text, names));
  process.on("exit", () => {
    if (isNeeded) say(`To run the suggested cell commands on ${host}, add: --remote ${host}`);
  });
}

/** Whether `text` has one of the commands `names` in a form that needs `--remote`. */
export function suggestsWithoutRemote(text: string, names: readonly string[]): boolean {
  // `cell join` is mostly meant for a new machine, as after `cell token create`.
  return Bun.stripANSI(text).matchAll(LOCAL_COMMAND).some(([, name]) => name !== "join" && names.includes(name!));
}
