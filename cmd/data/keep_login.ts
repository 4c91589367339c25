import { CellError, toCellError } from "../../lib/base/mod.ts";
import { startServices, stopServices } from "../../lib/deploy/stage_data/mod.ts";
import { DATABASES, scriptCommand } from "../../lib/package/databases/mod.ts";
import type { ReplacedData } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToOwner, unlessOlder } from "../../lib/service/agent_client/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

/** Starts a restore or a push. */
type Replace = () => AsyncIterable<ReplacedData>;

/** Replaces a service's data. A database gets its present password, because the files may have one from before a change. */
export async function* keepingLogin(
  owner: AgentClient,
  service: string,
  replace: Replace,
): AsyncGenerator<ReplacedData, void, void> {
  const found = await unlessOlder(owner.database(service));
  const database = DATABASES.find(({ name }) => name === found?.server);
  if (database?.resetPassword === undefined || !found?.secret) return yield* replace();
  const command = scriptCommand(database, database.resetPassword, found.secret);
  yield* replaceStopped(owner, service, replace, async () => {
    try {
      await setPassword(service, command);
      say(`${service}: its data has the present password`);
    } catch (error) {
      // The data is replaced by now, and the user has to learn where the files from before are.
      const repair = `cell stop ${service}, cell db rotate-password ${service}, and cell restart ${service}`;
      warn([`${toCellError(error).message}. If its users cannot log in: ${repair}`]);
      process.exitCode = EXIT.failed;
    }
  });
}

async function setPassword(service: string, command: string[]): Promise<void> {
  await using owner = await connectToOwner(service);
  const events = await Array.fromAsync(owner.exec({ service, command }, async function* () {}()));
  if (events.some((event) => event.kind === "ended" && event.exitCode === 0)) return;
  const messages = Buffer.concat(events.flatMap((event) => event.kind === "stderr" ? [event.bytes] : []));
  throw new CellError("FAILED_PRECONDITION", `${service}: setting its password failed: ${String(messages).trim()}`);
}

/** Stops a service, replaces its data, runs `beforeStart`, and starts the service again if it ran. */
export async function* replaceStopped(
  owner: AgentClient,
  service: string,
  replace: Replace,
  beforeStart: () => Promise<void>,
): AsyncGenerator<ReplacedData, void, void> {
  const context = printingContext(owner);
  const running = (await owner.kept(service))?.isStopped ? [] : [service];
  await stopServices(context, running);
  try {
    const outcomes = await Array.fromAsync(replace());
    await beforeStart();
    yield* outcomes;
  } finally {
    await startServices(context, [running]);
  }
}
