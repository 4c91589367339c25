import { CellError, MINUTE, orElse } from "../../base/mod.ts";
import { isOlderNode, OLDEST_PEER_VERSION } from "../../service/agent_api/mod.ts";
import { runChild } from "../../host/sys/mod.ts";

const CHILD_OPTIONS = { cwd: "/", timeout: MINUTE, killSignal: "SIGKILL" } as const;

/** The output of `cell __upgrade build`. */
export interface Build {
  readonly version: string;
  /** Orders the builds of one version. Null for a build outside of a git clone. */
  readonly committedAtMs: number | null;
}

/** Throws FAILED_PRECONDITION if the binary `next` does not run here, or is an unwanted downgrade from `current`. */
export async function checkBuild(next: string, current: string, allowsDowngrade: boolean): Promise<void> {
  // Check that the current binary is Cell. For an agent that runs from the sources it is Bun, which an upgrade must not
  // replace.
  const { stdout } = await runChild([current, "--version"], CHILD_OPTIONS);
  if (!stdout.startsWith("cell ")) throw refusal("the agent was not started by a binary of Cell");
  const [wanted, running] = await Promise.all([buildOf(next), buildOf(current)]);
  if (typeof wanted === "string") {
    throw refusal(`the new binary does not start, or is from before cell upgrade (${wanted})`);
  }
  if (isOlderNode(wanted)) {
    throw refusal(`the new binary is Cell ${wanted.version}, and a node returns to ${OLDEST_PEER_VERSION} at most`);
  }
  if (allowsDowngrade || typeof running === "string" || !isOlder(wanted, running)) return;
  throw refusal(`${buildText(wanted)} is older than the node's ${buildText(running)}, and needs --allow-downgrade`);
}

function isOlder(a: Build, b: Build): boolean {
  const order = Bun.semver.order(a.version, b.version);
  return order === 0 ? (a.committedAtMs ?? Infinity) < (b.committedAtMs ?? 0) : order < 0;
}

/** Returns the build of a binary, or the reason why it could not be read. */
async function buildOf(binary: string): Promise<Build | string> {
  const ended = await runChild([binary, "__upgrade", "build"], CHILD_OPTIONS).catch((error: Error) => error.message);
  if (typeof ended === "string") return ended;
  const build = orElse(() => JSON.parse(ended.stdout) as Build | null, null);
  if (typeof build?.version === "string") return build;
  return ended.stderr.split("\n")[0] || `it ended with ${ended.signalCode ?? `code ${ended.exitCode}`}`;
}

function buildText({ version, committedAtMs }: Build): string {
  return committedAtMs === null ? version : `${version} of ${new Date(committedAtMs).toISOString()}`;
}

function refusal(reason: string): CellError {
  return new CellError("FAILED_PRECONDITION", `${reason}. Nothing was changed`);
}
