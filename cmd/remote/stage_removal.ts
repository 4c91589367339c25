/**
 * Under `--remote`, `cell rm --stage NAME` runs on the server, which cannot see the user's working folder. This file
 * passes the name of that folder's application as `--app`.
 */

/** Whether a command line only removes a stage. */
export function isStageRemoval([name, ...args]: readonly string[]): boolean {
  const options = /^(?:\0(?:--yes|--delete-data|(?:app:|--(?:app|stage)[=\0])\w[\w-]*))+$/;
  return name === "rm" && options.test(["", ...args].join("\0")) && args.some((word) => word.startsWith("--stage"));
}

/** Returns a command's arguments, with `--app` added if it removes a stage from within an application's folder. */
export async function withAppOfFolder(words: string[]): Promise<string[]> {
  if (!isStageRemoval(words) || words.some((word) => word.startsWith("--app"))) return words;
  const { appFolderAround, readAppName } = await import("../../lib/project/app/mod.ts");
  const folder = appFolderAround(".");
  return folder === undefined ? words : [...words, `--app=${readAppName(folder)}`];
}
