import { MINUTE, parsePercentage, UsageError } from "../../lib/base/mod.ts";
import type { DeployOptions, ReleaseOptions } from "../../lib/deploy/model/mod.ts";
import { CELL_KEYS } from "../../lib/package/mod.ts";
import type { AnyCommand } from "../command/command.ts";
import { durationWithin } from "../options/duration.ts";
import type { EnvOptions } from "../options/env_options.ts";
import { addKeyOptions } from "../options/key_options.ts";
import { parseInstances } from "../options/parse_count.ts";
import { collect } from "../options/repeatable.ts";

/** The options of `cell deploy` and `cell swap`. */
export interface DeployFlags extends DeployOptions, EnvOptions {
  /** Another name of `instances`. */
  replicas?: number;
  json?: true | undefined;
  yes?: true | undefined;
}

/** The maximum value of `--observe`. */
const OBSERVE_MS_MAX = 10 * MINUTE;

/** Adds the options that `cell deploy` and `cell swap` share. */
export function addReleaseOptions<Command extends AnyCommand>(command: Command, forceHelp: string): Command {
  command.option("-i, --instances <count>", "the number of instances (default: as before, else 1)", parseInstances);
  addKeyOptions(command, CELL_KEYS.service)
    .option("--env-file <file>", "like --env: NAME=VALUE lines of a file; repeatable; --env wins", collect)
    .option("--unset-env <name>", "remove a variable of an earlier --env; repeatable", collect)
    .option("--parallel", "keep the old species running beside the new one")
    .option("--force", forceHelp)
    .option("--yes", "do not ask before it opens or discards something")
    .option("--pull", "take the newest image of a tag, also for a service with volumes")
    .option("--observe <duration>", "compare both releases for this long before the old one stops", parseObserve)
    .option(
      "--canary <share>",
      "give the new release only this share of calls, such as 5%, for 1m or --observe",
      parseCanary,
    )
    .option("--dry-run", "only say what would change")
    .option("-d, --detach", "do not wait until it is done")
    .option("--on <node>", "run it on this node too; a new service runs only there")
    .option("--json", "print { service, release, action, changes, ... }");
  return command;
}

/** Throws UsageError if more than one option gives the number of instances. */
export function assertOneCount({ keep, instances, replicas }: DeployFlags): void {
  if ([keep, instances, replicas].filter((count) => count !== undefined).length < 2) return;
  throw new UsageError("--keep, --instances and --replicas each say how many run: give one of them");
}

/** Throws UsageError if `--min`, `--max` and `--instances` contradict each other. */
export function assertBounds({ instances, minReplicas: min, maxReplicas: max }: ReleaseOptions): void {
  if (min !== undefined && max !== undefined && min > max) {
    throw new UsageError(`--min ${min} is more than --max ${max}`);
  }
  if (instances !== undefined && max !== undefined && instances > max) {
    throw new UsageError(`--instances ${instances} is more than --max ${max}`);
  }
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
