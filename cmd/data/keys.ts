import { compareText, formatSize, orElse, UsageError } from "../../lib/base/mod.ts";
import { type AgentClient, connectToOwner } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { localTime } from "../options/time.ts";
import { confirm } from "../terminal/confirm.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";

/** The width of the column of sizes. It comes first, because a table would pad every line to the longest key. */
const SIZE_WIDTH = 9;

/** Parses the value of `--key`. One in double quotes is JSON, because a shell cannot pass every string. */
export function parseKey(word: string): string {
  const key: unknown = word.startsWith('"') ? orElse(() => JSON.parse(word), undefined) : word;
  if (typeof key === "string") return key;
  throw new UsageError(
    "a key that begins with a double quote is written as a JSON string, as cell data --keys shows it",
  );
}

/** Writes a key as `parseKey` reads it. */
export function shownKey(key: string): string {
  if (/^[^"\s\p{C}][^\s\p{C}]*$/u.test(key)) return key;
  const escapeUnits = (text: string): string =>
    text.split("").map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`).join("");
  return JSON.stringify(key).replace(/\p{C}/gu, escapeUnits);
}

/** `cell data SERVICE --keys` */
export async function showKeys(service: string, isJson: boolean): Promise<void> {
  await using agent = await connectToOwner(service);
  const keys = (await Array.fromAsync(agent.listKeys(service))).flat()
    .map(({ keyJson, bytes }) => ({ key: JSON.parse(keyJson) as string, bytes }))
    .sort((one, other) => compareText(one.key, other.key));
  if (isJson) return await printJson({ service, keys });
  if (keys.length === 0) return say(`no key of ${service} has a database`);
  await printLines(keys.map(({ key, bytes }) => `${formatSize(bytes).padStart(SIZE_WIDTH)}  ${shownKey(key)}`));
}

/** Restores one key, and reports it. */
export async function restoreKey(
  agent: AgentClient,
  service: string,
  key: string,
  at: Date | undefined,
  isJson: boolean,
): Promise<void> {
  for await (const outcome of agent.restoreKey(service, JSON.stringify(key), at)) {
    const { node, time, bytes, replaced } = outcome;
    if (isJson) await printJson({ service, key, ...outcome });
    say(`${service} has the key ${shownKey(key)} (${formatSize(bytes)}) as of ${localTime(time)}`);
    if (replaced !== null) say(`Its database from before is on ${node} in ${replaced}, until you delete it`);
  }
}

/** `cell data delete` */
export function deleteCommand(): AnyCommand {
  return createSubcommand("delete", "delete the database of one key", {
    description:
      "Delete the database of one key on all copies, while the other keys go on. Its next call starts afresh.",
    examples: [["cell data delete rooms --key lobby", "asks first"]],
  })
    .argument("<service>", "a deployed service", parseDeployedName)
    .requiredOption("--key <key>", "as cell data --keys shows it", parseKey)
    .option("--yes", "do not ask")
    .option("--json", "print { service, key, node }")
    .action(async (service, { key, yes }, command) => {
      await using agent = await connectToOwner(service);
      await confirm(
        `The database of the key ${shownKey(key)} of ${service} will be deleted. Only a backup keeps it.`,
        yes,
      );
      for await (const node of agent.deleteKey(service, JSON.stringify(key))) {
        if ("json" in command.optsWithGlobals()) await printJson({ service, key, node });
        say(`${service}: deleted the key ${shownKey(key)}`);
      }
    });
}
