/** Tells the history who made a release, and from which commit. Neither is in the package, whose hash they would change. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { toCellError } from "../../base/mod.ts";
import { foldersAbove, sudoUser } from "../../host/file_trust/mod.ts";
import { effectiveUserId } from "../../host/sys/mod.ts";
import {
  type DeployAnswer,
  type HistoryApi,
  NO_RELEASE,
  type ReleaseAuthor,
  type SourceCommit,
} from "../../service/agent_api/mod.ts";
import { type DeploySource, report, type Reporter } from "../model/mod.ts";
import { gitOutput } from "./git_output.ts";

/** The queries of git that are under way, by checkout. The services of a wave share one, which reads all files. */
const askedCommits = new Map<string, Promise<SourceCommit | undefined>>();

/** This process's user, and the commit of `source` if git can name one. */
export async function authorOf(source?: DeploySource): Promise<ReleaseAuthor> {
  const checkout = typeof source === "string" ? checkoutOf(source) : undefined;
  const ask = (cwd: string) => commitOf(cwd).finally(() => askedCommits.delete(cwd));
  const commit = checkout === undefined ? undefined : await askedCommits.getOrInsertComputed(checkout, ask);
  return { user: userName(), ...commit && { commit } };
}

/** Names the author of a change that the agent has just accepted. A failure is a warning, since the change goes on. */
export async function attribute(
  context: Reporter & { readonly agent: Pick<HistoryApi, "attributeRelease"> },
  { service, release = NO_RELEASE, action }: Partial<DeployAnswer> & { readonly service: string },
  author: ReleaseAuthor = { user: userName() },
): Promise<void> {
  if (action === "unchanged") return;
  await context.agent.attributeRelease(service, release, author).catch((error: unknown) => {
    const text = `${service}: the history may lack the author of this change: ${toCellError(error).message}`;
    report(context, "author-unrecorded", service, text);
  });
}

function userName(): string {
  const { SUDO_USER, USER, LOGNAME } = process.env;
  return SUDO_USER || USER || LOGNAME || sudoUser(effectiveUserId());
}

/** The root of the git checkout that contains `source`. */
export function checkoutOf(source: string): string | undefined {
  return foldersAbove(source).find((folder) => existsSync(join(folder, ".git")));
}

async function commitOf(cwd: string): Promise<SourceCommit | undefined> {
  const git = (...args: string[]): Promise<string | undefined> => gitOutput(cwd, args);
  const [head, changes] = await Promise.all([
    git("log", "-1", "--no-show-signature", "--encoding=UTF-8", "--format=%H%n%s"),
    // The deploy itself writes types into `.cell`, which a project need not ignore.
    git("status", "--porcelain", "--", ".", ":(exclude,glob)**/.cell/**"),
  ]);
  if (head === undefined || changes === undefined) return undefined;
  const [hash = "", subject = ""] = head.split("\n");
  return { hash, subject, isDirty: changes !== "" };
}
