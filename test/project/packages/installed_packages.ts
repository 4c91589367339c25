import { createHash } from "node:crypto";
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { runToEnd } from "../../harness/run_to_end.ts";

const PACKAGES = resolve(import.meta.dir, "../../../dist/packages");
/** How npm calls a registry that it does not reach. */
const UNREACHABLE =
  /^npm error (?:code|errno) (E(?:AI_AGAIN|NOTFOUND|CONNREFUSED|CONNRESET|HOSTUNREACH|NETUNREACH|TIMEDOUT))/m;

/**
 * The `node_modules` of the package.json in `project`, by default beside this file. They are installed once for each lock file.
 * Where npm reaches no registry there is a reason instead; CI has to reach one.
 */
export async function installedPackages(project = import.meta.dir): Promise<{ modules: string } | { why: string }> {
  const lock = readFileSync(join(project, "package-lock.json"));
  const folder = join(PACKAGES, createHash("sha256").update(lock).digest("hex").slice(0, 12));
  const modules = join(folder, "node_modules");
  if (existsSync(modules)) return { modules };
  mkdirSync(PACKAGES, { recursive: true });
  const draft = mkdtempSync(join(PACKAGES, "draft-"));
  try {
    for (const name of ["package.json", "package-lock.json"]) {
      copyFileSync(join(project, name), join(draft, name));
    }
    // A user without a registry should not wait long; in CI a bad moment of the registry should not fail the run.
    const retries = [`--fetch-retries=${process.env["CI"] === "true" ? 4 : 1}`];
    const { exit, stderr } = await runToEnd(
      ["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error", ...retries],
      { cwd: draft, env: process.env as Record<string, string> },
    );
    if (exit === 0) {
      renameSync(draft, folder);
      return { modules };
    }
    const code = UNREACHABLE.exec(stderr)?.[1];
    if (code === undefined || process.env["CI"] === "true") throw new Error(`npm ci failed in ${draft}:\n${stderr}`);
    return { why: `npm reaches no registry: ${code}` };
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}
