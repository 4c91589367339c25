import { $ } from "bun";

/** Commits all files of a folder, which becomes a git repository if it is none. */
export async function commitFolder(folder: string, subject: string): Promise<void> {
  const author = ["-c", "user.name=Ada", "-c", "user.email=ada@example.com", "-c", "commit.gpgsign=false"];
  await $`git init && git add . && git ${author} commit -m ${subject}`.cwd(folder).quiet();
}
