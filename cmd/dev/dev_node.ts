import { existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { migrateHome } from "../../lib/migration/mod.ts";
import { StateStore } from "../../lib/state/mod.ts";
import { CellError, holdsWithin, MS, pollWithin, SECOND } from "../../lib/base/mod.ts";
import { home, logsDirectory, nodeFile, NUCLEUS, ownerOf, runDirectory, stateFile } from "../../lib/host/home/mod.ts";
import { lastLines } from "../../lib/host/logs/mod.ts";
import { tryLockExclusive } from "../../lib/host/sys/mod.ts";
import { roleOf } from "../../lib/package/mod.ts";
import { PROCESS_TITLE, waitForAgent } from "../../lib/service/agent_client/mod.ts";
import { DETACHED, WITH_PARENT } from "../node/nucleus.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { say } from "../terminal/stderr.ts";

const START_MS_MAX = 60 * SECOND;
const HOME_POLL_MS = 250 * MS;
const LOCK_FILE = "dev.lock";
/** Matches the environment variables that point to a real cluster or its trace collector. */
const FOREIGN_VARIABLE = /^(?:CELL_(?:REMOTE|STAGE|AGENT_ROLES)$|OTEL_)/;

/**
 * Makes the project's `.cell/dev` the home of this process and locks it. Throws ALREADY_EXISTS if another `cell dev`
 * uses it.
 */
export function claimDevHome(root: string): void {
  for (const name of Object.keys(process.env)) if (FOREIGN_VARIABLE.test(name)) delete process.env[name];
  mkdirSync(join(root, ".cell"), { recursive: true, mode: 0o755 });
  process.env["CELL_HOME"] = join(root, ".cell", "dev");
  runDirectory();
  const lock = join(home(), LOCK_FILE);
  if (!tryLockExclusive(openSync(lock, "a", 0o600))) {
    throw new CellError("ALREADY_EXISTS", `cell dev already runs in ${root}, as pid ${readFileSync(lock, "utf8")}`);
  }
  writeFileSync(lock, String(process.pid));
  writeFileSync(join(home(), ".gitignore"), "*\n");
}

/** Throws FAILED_PRECONDITION if the home directory of `cell dev` (`.cell/dev`) is gone, such as after `git clean`. */
export function assertDevHome(): void {
  if (existsSync(join(home(), LOCK_FILE))) return;
  const why = `${home()} was removed, and the data of the services with it. Start cell dev again`;
  throw new CellError("FAILED_PRECONDITION", why);
}

/** Polls the home, and throws like `assertDevHome` if it disappears. Resolves once `ended` aborts. */
export async function watchDevHome(ended: AbortSignal): Promise<void> {
  if (!ended.aborted) {
    await pollWithin(Infinity, assertDevHome, () => false, { intervalMs: HOME_POLL_MS, signal: ended });
  }
}

/**
 * Prepares the home for a new agent, and returns the names of the last session's services. Those are stopped, so that
 * code from another git branch never runs, but their pending events are kept.
 */
export async function resetDevHome(isInspected: boolean): Promise<string[]> {
  const earlier = () => ownerOf({ service: NUCLEUS, number: undefined });
  if (earlier() !== undefined) say(`waiting for an earlier agent of ${home()} to end (pid ${earlier()?.pid})`);
  await holdsWithin(Infinity, () => earlier() === undefined);
  rmSync(logsDirectory(), { recursive: true });
  // With the default heartbeat, the agent would treat a process at a breakpoint as hung.
  const heartbeat = isInspected ? 'heartbeat = "5m"\n' : "";
  const network = 'host = "127.0.0.1"\nport = 0\ngossip_port = 0\nmulticast = false\npreset = "local"\n';
  writeFileSync(nodeFile(), `[node]\nid = "dev"\n${heartbeat}\n[network]\n${network}`, { mode: 0o600 });
  await migrateHome(home(), (line) => say(`warn: ${line}`));
  using store = StateStore.open(stateFile());
  const own = store.services().filter(({ releases }) => releases.at(-1)!.marks.origin === undefined);
  const names: string[] = [];
  for (const { name, releases } of own) {
    // The roles are deployed anew, by this version of cell. Their data stays.
    if (roleOf(releases[0]!.package) !== undefined) store.remove(name);
    else {
      for (const { role, number } of releases) {
        if (role === "candidate") store.abort(name, number, "cell dev has ended");
      }
      store.configure(name, { stopped: true });
      names.push(name);
    }
  }
  return names;
}

/**
 * The private agent of `cell dev`. It drains its services and exits when its stdin closes, which also happens if this
 * process is killed.
 */
export class DevAgent implements AsyncDisposable {
  readonly #child: Bun.Subprocess<"pipe">;

  constructor(variables: Record<string, string>) {
    this.#child = Bun.spawn(selfCommand(NUCLEUS, DETACHED, WITH_PARENT), {
      argv0: PROCESS_TITLE,
      cwd: "/",
      env: { ...process.env, ...variables },
      stdio: ["pipe", "ignore", "ignore"],
      detached: true,
    });
  }

  get exited(): Promise<number> {
    return this.#child.exited;
  }

  /** Resolves when the agent answers. Throws like `waitForAgent`. */
  async ready(): Promise<void> {
    await waitForAgent(START_MS_MAX, {
      pid: this.#child.pid,
      hasEnded: () => this.#child.exitCode !== null || this.#child.signalCode !== null,
      output: () => lastLines(NUCLEUS, 5).join("\n"),
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // The programs of a crashed agent keep running. Start another agent to adopt and stop them.
    if (await this.#end() !== 0 && existsSync(stateFile())) await new DevAgent({}).#end();
  }

  async #end(): Promise<number> {
    await this.#child.stdin.end();
    return await this.exited;
  }
}
