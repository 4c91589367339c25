import { parsePercentage, parseSizeBytes, publicKeyIn, UsageError } from "../../lib/base/mod.ts";
import { withAgent } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { confirm } from "../terminal/confirm.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { printLendings, watchedText } from "./lend_report.ts";

const EXAMPLE = "cell lend alice --memory 512MB --cpu 100% --disk 1GB";

/** Creates the command `cell lend`. */
export function command(): AnyCommand {
  return createCommand("lend", {
    description: "Run the open services of a trusted author for anyone who calls them. They have no network, and " +
      "share the limits. Without limits, list what is lent.",
    examples: [
      [EXAMPLE, "begin, or change limits"],
    ],
    notes: "The releases that exist now run at once.\nAn update waits for a day, or for [registry] min_age.",
  })
    .argument("[author]", "a name of cell registry trust, or a key")
    .option("--memory <size>", "the memory of all its services together", (text) => size("--memory", text))
    .option("--cpu <share>", "their CPU; 100% is one core", share)
    .option("--disk <size>", "their packages, scratch space and logs", (text) => size("--disk", text))
    .option("--samples", "offer nothing; check the answers of unvouched hosts")
    .option("--remove", "end lending, and remove the services")
    .option("-y, --yes", "accept limits that can only be watched")
    .option("--json", "print [{ author, limits, host, watched, services, reach, ... }]")
    .action(async (author, { memory, cpu, disk, samples, remove, yes, json }) => {
      const hasLimits = (memory ?? cpu ?? disk ?? samples) !== undefined;
      if (author === undefined && (hasLimits || remove)) {
        throw new UsageError(`which author? As in: ${remove ? "cell lend alice --remove" : EXAMPLE}`);
      }
      if (hasLimits && remove) throw new UsageError("--remove takes no limits");
      const limits = memory !== undefined && cpu !== undefined && disk !== undefined &&
        { memoryBytes: memory, cpuShare: cpu, diskBytes: disk };
      if (hasLimits && !limits) throw new UsageError(`expected all three limits, as in: ${EXAMPLE}`);
      const authority = author === undefined ? undefined : await authorityCalled(author);
      const lendings = await withAgent(async (agent) => {
        if (limits) {
          const { hasDht } = await import("../../lib/registry/mod.ts");
          if (!await hasDht()) warn(["no DHT runs here, so nobody finds this machine yet: cell deploy dht --lan"]);
          const watched = await agent.watchedLimits();
          if (watched.length > 0) await confirm(watchedText(watched), yes);
          return [await agent.lend(authority!, limits, watched, samples)];
        }
        if (remove) await agent.endLending(authority!);
        return (await agent.lendings()).filter((one) => one.authority === (authority ?? one.authority));
      });
      const { reachFor } = await import("../registry/port_reach.ts");
      const reported = await Promise.all(lendings.map(async (one) => {
        const isOffered = !one.isForSamples &&
          one.services.some(({ release, state }) => release !== null && state !== "stopped");
        return { ...one, reach: isOffered ? await reachFor(one.authority, hasLimits) : null };
      }));
      if (json) return await printJson(reported);
      if (remove) return say(`${author}: lending has ended`);
      if (lendings.length === 0) return say(`nothing is lent${author ? ` to ${author}` : ""}. To begin: ${EXAMPLE}`);
      await printLendings(reported);
    });
}

/** A key need not be trusted, so that lending can be ended after the trust. */
async function authorityCalled(text: string): Promise<string> {
  const { authorCalled, authorityOf } = await import("../../lib/registry/mod.ts");
  return publicKeyIn(text) === undefined ? authorCalled(text).authority : authorityOf(text);
}

function size(option: string, text: string): number {
  const bytes = parseSizeBytes(text);
  if (bytes === undefined) throw new UsageError(`${option}: expected a size such as 512MB, found ${text}`);
  return Math.floor(bytes);
}

function share(text: string): number {
  const parsed = text.includes("%") ? parsePercentage(text) : undefined;
  if (parsed === undefined) throw new UsageError(`--cpu: expected a share of one core such as 100%, found ${text}`);
  return parsed;
}
