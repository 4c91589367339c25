import { realpathSync, statSync } from "node:fs";
import { CellError, counted, didYouMean, HOUR, orElse, shellText, UsageError } from "../../lib/base/mod.ts";
import { home } from "../../lib/host/home/mod.ts";
import { TreeWatcher } from "../../lib/host/sys/mod.ts";
import { serviceSource, sourceEntry } from "../../lib/package/mod.ts";
import { TRACES_VARIABLE } from "../../lib/rpc/recording/mod.ts";
import { DEV_VARIABLE } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import type { RoleEntry } from "../../lib/service/role/mod.ts";
import { dashboardToken, dashboardUrl } from "../dashboard/dashboard_access.ts";
import { wantedPort } from "../run/local_program.ts";
import { stderrStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { DevLog } from "./dev_log.ts";
import { assertDevHome, claimDevHome, DevAgent, resetDevHome, watchDevHome } from "./dev_node.ts";
import { type ProjectKind, projectKind, readDevProject } from "./dev_project.ts";
import { startGateway, startStore } from "./dev_roles.ts";
import type { DevService } from "./dev_service.ts";
import { DevWatcher } from "./dev_watcher.ts";
import type { DevSettings } from "./dev_worker.ts";
import { logDeadLetters } from "./dead_letter_log.ts";
import { signalExitCode } from "../process/signal_relay.ts";

/** The default port. It avoids 8080, which a real gateway on this machine needs. */
const PORT_DEFAULT = 4000;
/** The link to the dashboard lasts for a day's work, and ends with `cell dev`. */
const LINK_MS = 12 * HOUR;

/**
 * Runs a project until a signal arrives. Throws before starting anything if the folder is neither an application nor a
 * service.
 */
export async function runDev(
  folder: string,
  inspected: string | undefined,
  roles: readonly RoleEntry[],
): Promise<void> {
  if (!orElse(() => statSync(folder).isDirectory(), false)) {
    throw new UsageError(`there is no folder ${folder}. For a single file: cell run FILE --watch`);
  }
  const root = realpathSync(folder);
  const kind = projectKind(root);
  const settings = checkedSettings(root, kind, inspected);
  const wanted = wantedPort(process.env["PORT"] || "0") || PORT_DEFAULT;
  claimDevHome(root);
  const deployed = await resetDevHome(inspected !== undefined);
  const interrupted = firstSignal();

  await using stack = new AsyncDisposableStack();
  const log = new DevLog();
  const ended = new AbortController();
  const printing = log.follow(roles.map(({ name }) => name), ended.signal);
  stack.defer(() => (ended.abort(), printing));
  const node = stack.use(new DevAgent({ [DEV_VARIABLE]: JSON.stringify(settings), [TRACES_VARIABLE]: "all" }));
  // The watcher kills build commands when this process exits. The agent was started earlier, so it is spared and can
  // drain.
  new TreeWatcher().addTree();
  await node.ready();
  const agent = stack.use(await connectToAgent());
  stack.use(logDeadLetters(agent, log));
  const access = { host: "127.0.0.1", ...stack.use(dashboardToken(LINK_MS)) };
  const port = Promise.all([startGateway(agent, roles, wanted), startStore(agent, roles)]).then(([port]) => port);
  const watcher = stack.use(new DevWatcher({ root, kind, agent, log, inspected, deployed, port }));
  const running = port.then(async (port) => {
    say(`dashboard: ${dashboardUrl({ ...access, port })}`);
    // The suggested command unsets CELL_REMOTE and CELL_STAGE, which would direct it at another node or stage.
    say(
      `in a second terminal: env -u CELL_REMOTE -u CELL_STAGE CELL_HOME=${shellText(home())} cell call SERVICE METHOD`,
    );
    say("in this folder, a plain cell call works too, unless CELL_HOME is set or something runs in ~/.cell");
    sayOutcome(await watcher.settled);
    await printing;
  });
  const failed = node.exited.then((code) => {
    if (code === 0) return;
    throw new CellError("UNAVAILABLE", `the agent has ended with exit code ${code}. See ${home()}/logs/nucleus.log`);
  });
  await Promise.race([interrupted, running, failed, watchDevHome(ended.signal)]).catch((error: unknown) => {
    assertDevHome();
    throw error;
  });
}

function checkedSettings(root: string, kind: ProjectKind, inspected: string | undefined): DevSettings {
  const { services, problems } = readDevProject(root, kind);
  if (problems.has(root)) throw new CellError("INVALID_ARGUMENT", problems.get(root)!);
  if (kind === "service" && services[0]!.config.build === undefined) assertService(root);
  if (inspected === undefined) return {};
  const service = services.find(({ name }) => name === inspected);
  if (service !== undefined) {
    return { inspected: { service: inspected, entry: sourceEntry(service.folder, inspected).file } };
  }
  const advice = didYouMean(inspected, services.map(({ name }) => name));
  throw new CellError(
    "NOT_FOUND",
    [`--inspect: there is no service ${inspected}.${advice}`, ...problems.values()].join("\n"),
  );
}

function assertService(root: string): void {
  try {
    serviceSource(root, undefined);
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    throw new CellError(
      error.code,
      `for several services, give each a folder of its own. For one service: ${error.message}`,
    );
  }
}

function sayOutcome(services: readonly DevService[]): void {
  const failed = services.filter(({ phase }) => phase === "failed").map(({ identity }) => identity.name);
  const rest = failed.length === 0 ? "" : `, and ${failed.join(", ")} failed`;
  say(stderrStyle().bold(`${counted(services.length - failed.length, "service")} up${rest}. Watching for changes`));
}

/** Resolves at the first signal. A second one ends this process at once, and the agent drains by itself. */
function firstSignal(): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let isEnding = false;
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    process.on(signal, () => {
      if (isEnding) process.exit(signalExitCode(signal));
      isEnding = true;
      resolve();
    });
  }
  return promise;
}
