/**
 * `cell db rotate-password`. After each step, every instance of every user has a password that the database accepts:
 *
 * 1. The database's service gets the new password as a further secret. That secret is the journal of the change.
 * 2. The database accepts both passwords.
 * 3. Its users get the new one, each in an ordinary release.
 * 4. The database's own secret becomes the new password, and the database drops the old one.
 * 5. The further secret is removed.
 *
 * Each step may be repeated, so a second run finishes an interrupted one. The database's agent applies these changes of
 * secrets without a restart (`isRotationStep`).
 *
 * A stopped database skips step 2, and gets the password written into its files, whichever one they have had.
 *
 * A role of PostgreSQL has one password. So a second role, which acts as the first, has the new one during step 3, and the
 * users' workers put its name into each login (`withStandInRole`). That ends with one more release of each user.
 * Turned down: trusting all clients for a while, which an interruption would leave open; and another user name in the
 * variables, which many programs have in their code.
 */
import { CellError, MINUTE, nameList, pollWithin, toCellError } from "../../lib/base/mod.ts";
import { lockApp } from "../../lib/deploy/app/mod.ts";
import type { Context } from "../../lib/deploy/model/mod.ts";
import { attribute, findService, settleSideRelease } from "../../lib/deploy/rollout/mod.ts";
import {
  type Database,
  DATABASES,
  nextSecretOf,
  rotationCommand,
  scriptCommand,
} from "../../lib/package/databases/mod.ts";
import { randomSecret } from "../../lib/package/mod.ts";
import type { SecretSetting } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { standInSecretOf } from "../../lib/service/proxy_protocol/mod.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { connectToServiceNode } from "../exec/service_node.ts";
import { say } from "../terminal/stderr.ts";
import { runScript } from "./run_script.ts";

/** The first version whose nodes change a password without a restart, and log in as the second role. */
const SINCE = "0.5.0";
/** How long a step waits for the instances that have the password before it. */
const DRAIN_MS_MAX = 10 * MINUTE;

/** The result of `rotatePassword`. */
export interface Rotated {
  readonly service: string;
  readonly secret: string;
  readonly users: readonly string[];
}

/** Gives a database and its users a new password, or finishes such a change. */
export async function rotatePassword(service: string): Promise<Rotated> {
  await using agent = await connectToAgent();
  // This node may be unable to read the database's secrets.
  await using owner = await connectToServiceNode(service, undefined);
  const context = printingContext(agent);
  const { server, secret, realm } = await owner.database(service);
  const database = DATABASES.find(({ name }) => name === server);
  if (database === undefined) throw refusal(service, "it is not PostgreSQL, MariaDB or Redis");
  if (secret === null) throw refusal(service, "its password is no secret that Cell can change in this server");
  await using lock = await lockApp(context, realm);
  const { holders, strays } = await owner.databaseUsers(service);
  if (strays.length > 0) {
    const advice = `Give each database its own secret, and let templates take the password from \${${secret}}`;
    throw refusal(service, `the change would miss ${nameList(strays)}, where the password is too. ${advice}`);
  }
  const older = (await agent.members()).filter(({ state, version }) =>
    state !== "left" && Bun.semver.satisfies(version, `<${SINCE}`)
  );
  if (older.length > 0) {
    throw refusal(
      service,
      `upgrade ${nameList(older.map(({ name }) => name))} to Cell ${SINCE} first`,
    );
  }
  const rotated = { service, secret, users: holders };
  try {
    await runSteps(context, database, rotated, async (one, secrets) => {
      await lock.confirm();
      await release(context, one, secrets);
    });
  } catch (error) {
    const { code, message } = toCellError(error);
    throw new CellError(code, `${message}\nThe change is unfinished. Run this command again to finish it`, {
      cause: error,
    });
  }
  say(`${service}: ${secret} is changed in the database${holders.length > 0 ? `, and for ${nameList(holders)}` : ""}`);
  return rotated;
}

async function runSteps(
  { agent }: Context,
  database: Database,
  { service, secret, users }: Rotated,
  set: (service: string, secrets: SecretSetting[]) => Promise<void>,
): Promise<void> {
  const [nextName, standInName] = [nextSecretOf(secret), standInSecretOf(secret)];
  const has = async (one: string, name: string): Promise<boolean> =>
    (await agent.secrets(one)).some((found) => found.name === name);
  const isStopped = (await findService(agent, service))?.isStopped;
  const run = (step: Parameters<typeof rotationCommand>[1]): Promise<string> =>
    runScript("changing the password", service, rotationCommand(database, step, secret));

  if (await has(service, nextName)) {
    say(`${service}: finishing an interrupted change of the password`);
    await untilSettled(agent, service);
  } else await set(service, [{ name: nextName, value: randomSecret() }]);
  const look = `printf '%s ' "$${nextName}"; [ "$${nextName}" != "$password" ] || printf current`;
  const [next = "", current] =
    (await runScript("reading the new password", service, scriptCommand(database, look, secret)))
      .split(" ");
  // The scripts put it into statements as it is.
  if (!/^[0-9a-f]+$/.test(next)) throw new CellError("FAILED_PRECONDITION", `${nextName} is not from this command`);
  if (!current) {
    const user = isStopped ? "" : await run("acceptNext");
    const standIn = user === "" ? [] : [{ name: standInName, value: `${service} ${user}` }];
    say(`${service}: its users get the new password`);
    for (const one of users) await set(one, [{ name: secret, value: next }, ...standIn]);
    await set(service, [{ name: secret, value: next }]);
  }
  if (!isStopped) await run("dropOld");
  else if (database.resetPassword !== undefined) {
    await runScript("changing the password", service, scriptCommand(database, database.resetPassword, secret));
  }
  say(`${service}: it accepts only the new password`);
  if (database.rotation.dropStandIn) {
    for (const one of users) {
      if (await has(one, standInName)) await set(one, [{ name: standInName, value: null }]);
      else await untilSettled(agent, one);
    }
    if (!isStopped) await run("dropStandIn");
  }
  await set(service, [{ name: nextName, value: null }]);
}

async function release(context: Context, service: string, secrets: SecretSetting[]): Promise<void> {
  // An interrupted run may have left a release on trial.
  await Array.fromAsync(context.agent.followKept(service));
  const answer = await context.agent.setSecrets(service, secrets);
  if (answer === null) throw new CellError("ABORTED", `${service} was removed meanwhile`);
  await attribute(context, answer);
  await settleSideRelease(context, answer);
  await untilSettled(context.agent, service);
}

/** Waits until only the newest release runs. An instance that drains may still log in, as it finishes its requests. */
async function untilSettled(agent: AgentClient, service: string): Promise<void> {
  const isSettled = async (): Promise<boolean> => {
    const kept = await findService(agent, service);
    if (kept?.isRollingOut && !kept.isStopped) return false;
    for (const { nodeId, state } of kept?.holders ?? []) {
      if (state === "missing") continue;
      await using node = await connectToAgent({ node: nodeId });
      if ((await node.instances()).some((one) => one.service === service && one.state === "draining")) return false;
    }
    return true;
  };
  if (await pollWithin(DRAIN_MS_MAX, isSettled, Boolean)) return;
  throw new CellError("DEADLINE_EXCEEDED", `${service} still has instances of an earlier release`);
}

function refusal(service: string, why: string): CellError {
  return new CellError("FAILED_PRECONDITION", `changing the password of ${service}: ${why}`);
}
