/** Docker runs most images as root, and Cell does not. A cron daemon without root keeps running, but starts no job. */
import type { Context } from "./context.ts";
import { folderOf, IMAGE_COMMAND, type Service } from "./service.ts";
import type { Storage } from "./storage.ts";

/** Matches a script's call of a program that works only as root. */
const ROOT_CALL =
  /(?:^|[;&|]|sh -e?c|\{entrypoint\})[ \t]*(?:exec |busybox )*(?:[\w/]*bin\/)?(?:crond?|crontab|su|runuser)(?![^\s;])/m;
const CRON_NAME = /(?:^|-)crond?$/;
/** Matches a command that leaves the program to the image, or to its script for cron. */
const UNKNOWN_CRON = /^$|\{entrypoint\}$|cron[\w-]*\.sh$/;

/** Returns the `user` of a service, which is root if its own command needs that. Notes the doubtful commands. */
export function chooseUser(
  { root, notes, otherFiles }: Context,
  service: Service,
  { mounts }: Storage,
): string | undefined {
  const { name, entry, commands } = service;
  const written = entry.get("user").text();
  if (written) return written;
  const callsRoot = (words: readonly string[]): boolean =>
    ROOT_CALL.test(words.join(" ")) ||
    otherFiles.some(({ path, text }) => words.some((word) => mounts.get(word) === path) && ROOT_CALL.test(text));
  const own = [...commands.get("entrypoint") ?? [], ...commands.get("command") ?? []];
  if (callsRoot(own)) return "root";
  // The program shares its user with the other commands, and may refuse root.
  const others = [...commands].filter(([key]) => !IMAGE_COMMAND.test(key));
  for (const [key, words] of [[name, own] as const, ...others]) {
    const subject = key.replace("sidecars.", "");
    if (!callsRoot(words) && !(CRON_NAME.test(subject) && UNKNOWN_CRON.test(words.join(" ")))) continue;
    notes.demand(
      (root.get("services").fields().get(subject) ?? entry).at,
      `${subject} seems to call cron or su, which needs root. Run its jobs without them, or add below [cell] in ${
        folderOf(service)
      }/cell.toml`,
      'user = "root"',
    );
  }
  return undefined;
}
