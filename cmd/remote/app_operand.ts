/**
 * A path such as `.` means an application. Under `--remote` the server cannot see that folder, so the client sends the
 * operand `app:NAME` in its place.
 */
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { UsageError } from "../../lib/base/mod.ts";
import { assertServiceName } from "../../lib/host/home/mod.ts";

const NAMED = "app:";
/** The commands that run on the server and take an application. None of their options takes a path. */
const COMMANDS: readonly string[] = ["stop", "restart", "rm", "logs", "history", "ps"];

/** Whether an operand means an application. A plain word names a service, and so does NODE/SERVICE. */
export function isAppOperand(text: string): boolean {
  if (text.startsWith(NAMED) || /^\.\.?\/?$/.test(text)) return true;
  return /^\.{0,2}\/|\/$/.test(text) && existsSync(join(text, "cell.toml"));
}

/** Returns the name of the application that an operand means. Throws UsageError for another folder. */
export async function appNameOf(operand: string): Promise<string> {
  if (operand.startsWith(NAMED)) {
    const name = operand.slice(NAMED.length);
    assertServiceName(name);
    return name;
  }
  const { appFolderAround, isAppFolder, readAppName } = await import("../../lib/project/app/mod.ts");
  if (!isAppFolder(operand)) throw noAppError(operand, appFolderAround(operand));
  return readAppName(operand);
}

/** The error for a path that is no application. `around` is the folder of the application that contains it. */
export function noAppError(path: string, around: string | undefined): UsageError {
  const whole = around === undefined
    ? ""
    : `, or the application's folder: ${relative(".", around).replace(/^(?!\.)/, "./")}`;
  return new UsageError(`${path} has no cell.toml with [app]. Give the name of a service${whole}`);
}

/** Returns a command's arguments for the server, with an application's name instead of its path. */
export async function withAppNames(words: string[]): Promise<string[]> {
  if (!COMMANDS.includes(words[0] ?? "")) return words;
  return await Promise.all(words.map(async (word) => isAppOperand(word) ? NAMED + await appNameOf(word) : word));
}
