import { SECOND } from "../../base/mod.ts";

const GIT_TIMEOUT_MS = 2 * SECOND;

/** Returns a warning if git ignores any of the files. There is none without git or a repository. */
export function warnIfIgnored(project: string, paths: readonly string[]): string[] {
  const git = paths.length === 0 ? null : Bun.which("git");
  if (git === null) return [];
  const { stdout } = Bun.spawnSync([git, "-c", "core.fsmonitor=false", "check-ignore", "--", ...paths], {
    cwd: project,
    timeout: GIT_TIMEOUT_MS,
  });
  const ignored = stdout.toString().trim().replaceAll("\n", ", ");
  if (ignored === "") return [];
  const advice = "In .gitignore, name .cell/types/node_modules instead of .cell";
  return [`git ignores ${ignored}, so a clone cannot be deployed without the macros. ${advice}`];
}
