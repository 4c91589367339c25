import { toCellError } from "../../lib/base/mod.ts";
import { startServices, stopServices } from "../../lib/deploy/stage_data/mod.ts";
import { DATABASES, scriptCommand } from "../../lib/package/databases/mod.ts";
import type { ReplacedData } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToOwner, runCommand, unlessOlder } from "../../lib/service/agent_client/mod.ts";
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
      await using present = await connectToOwner(service);
      await runCommand(present, "setting its password", service, command);
      say(`${service}: its data has the present password`);
    } catch (error) {
      // The data is replaced by now, and the user has to learn where the files from before are.
      const repair = `cell stop ${service}, cell db rotate-password ${service}, and cell restart ${service}`;
      warn([`${toCellError(error).message}. If its users cannot log in: ${repair}`]);
      process.exitCode = EXIT.failed;
    }
  });
}

/**
 * Stops a service, replaces its data, runs `beforeStart`, and starts the service again if it ran. If `beforeStart` throws,
 * the service stays stopped: a stage's database might connect to production's peers.
 */
export async function* replaceStopped(
  owner: AgentClient,
  service: string,
  replace: Replace,
  beforeStart: () => Promise<void>,
): AsyncGenerator<ReplacedData, void, void> {
  const context = printingContext(owner);
  const running = (await owner.kept(service))?.isStopped ? [] : [service];
  await stopServices(context, running);
  const outcomes = await Array.fromAsync(replace()).catch(async (error: unknown) => {
    await startServices(context, [running]);
    throw error;
  });
  await beforeStart();
  await startServices(context, [running]);
  yield* outcomes;
}
