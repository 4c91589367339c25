import { MINUTE, parsePercentage, UsageError } from "../../lib/base/mod.ts";
import { CELL_KEYS, type ServiceConfig } from "../../lib/project/package/mod.ts";
import type { AnyCommand } from "../command/command.ts";
import { addKeyOptions } from "../options/key_options.ts";
import { parseInstances } from "../options/parse_count.ts";
import { durationWithin } from "../options/duration.ts";
import { ON_NODE } from "../options/on_node_option.ts";
import { collect } from "../options/repeatable.ts";

/** The options of `cell deploy` and `cell swap`. */
export interface ReleaseOptions extends Pick<ServiceConfig, "minReplicas" | "maxReplicas" | "idleMs"> {
  instances?: number;
  env?: string[];
  envFile?: string[];
  parallel?: true;
  force?: true;
  observe?: number;
  canary?: number;
  dryRun?: true;
  detach?: true;
  on?: string | undefined;
  json?: true | undefined;
}

/** The maximum value of `--observe`. */
const OBSERVE_MS_MAX = 10 * MINUTE;

/** Adds the options that `cell deploy` and `cell swap` share. */
export function addReleaseOptions<Command extends AnyCommand>(command: Command): Command {
  command.option("-i, --instances <count>", "the number of instances (default: as before, else 1)", parseInstances);
  addKeyOptions(command, CELL_KEYS.service)
    .option("--env-file <file>", "like --env: NAME=VALUE lines of a file; repeatable; --env wins", collect)
    .option("--parallel", "keep the old species running beside the new one")
    .option("--force", "deploy even if callers of the old types break")
    .option("--observe <duration>", "compare both releases for this long before the old one stops", parseObserve)
    .option(
      "--canary <share>",
      "give the new release only this share of calls, such as 5%, for 1m or --observe",
      parseCanary,
    )
    .option("--dry-run", "only say what would change")
    .option("-d, --detach", "do not wait until it is done")
    .option("--on <node>", ON_NODE)
    .option("--json", "print { service, release, action, changes, ... }");
  return command;
}

function parseCanary(text: string): number {
  const share = parsePercentage(text);
  // Reject a bare "1", which could mean 1 % or 100 %.
  if (share !== undefined && share > 0 && (text.includes("%") ? share <= 1 : share < 1)) return share;
  throw new UsageError(`--canary: expected a share of the calls such as 5% or 0.05, found "${text}"`);
}

function parseObserve(text: string): number {
  return /^0\s*[a-z]*$/i.test(text) ? 0 : durationWithin(0, OBSERVE_MS_MAX)(text);
}
