import { CellError } from "../../base/mod.ts";
import { assertCapsidPaths, programSettings } from "../../project/package/mod.ts";
import { membersOf } from "../app/mod.ts";
import type { Context } from "../model/mod.ts";
import { isLocalAgent } from "../targets/mod.ts";
import type { Draft } from "./draft.ts";
import { checkEvents } from "./event_compatibility.ts";
import { checkHomeMajority } from "./home_majority.ts";
import { checkSecrets } from "./missing_secrets.ts";
import { checkPruning } from "./prune.ts";
import { assertOneDatabase } from "./single_database.ts";
import { checkTypes } from "./type_check.ts";
import { checkUses } from "./used_services.ts";

/** The moments of planning, in their order. Each is named for what has just happened. */
export type Moment = "read" | "built" | "locked" | "previewed";

interface Check {
  /** Throws a refusal, or reports findings. */
  run(context: Context, draft: Draft): void | Promise<void>;
  /** When it runs for a single service. */
  readonly alone: readonly Moment[];
  /** When it runs for an application. */
  readonly inApp: readonly Moment[];
}

/**
 * The checks of all deploys. Those of one moment run in this order. What only one target can refuse is in its preview.
 *
 * An application's build may be slow, so checks that do not need it come first. They are repeated under the lock:
 * another deploy may have taken a name, and the secrets of a service that is not deployed yet expire.
 */
const CHECKS: readonly Check[] = [
  { run: checkOwners, alone: [], inApp: ["read", "locked"] },
  { run: checkGuards, alone: ["built"], inApp: [] },
  { run: checkDatabases, alone: ["built"], inApp: ["built"] },
  { run: checkHosts, alone: [], inApp: ["built"] },
  { run: checkUses, alone: ["built"], inApp: ["built"] },
  { run: checkHomeMajority, alone: ["built"], inApp: ["built"] },
  { run: checkTypes, alone: [], inApp: ["built"] },
  { run: checkSecrets, alone: ["built"], inApp: ["read", "locked"] },
  // Only the preview tells which services of an application change.
  { run: checkEvents, alone: ["built"], inApp: ["previewed"] },
  { run: checkSandboxPaths, alone: ["built"], inApp: [] },
  { run: checkPruning, alone: [], inApp: ["previewed"] },
];

/** Runs the checks of one moment. Throws the first refusal. */
export async function runChecks(context: Context, moment: Moment, draft: Draft): Promise<void> {
  for (const { run, alone, inApp } of CHECKS) {
    if ((draft.scope === undefined ? alone : inApp).includes(moment)) await run(context, draft);
  }
}

async function checkOwners({ agent }: Context, { scope }: Draft): Promise<void> {
  if (scope !== undefined) await membersOf(agent, scope.app, scope.services);
}

function checkGuards(_: Context, { guards, packages, options }: Draft): void {
  for (const built of packages) guards.assertKept(built, options.force === true);
}

function checkDatabases(_: Context, { target, packages, options }: Draft): void {
  for (const built of target.kind === "node" ? [] : packages) assertOneDatabase(built, options);
}

/** The agent checks the paths too, but cannot report their line numbers in cell.toml. */
function checkSandboxPaths(context: Context, { target, packages, options }: Draft): void {
  if (target.kind !== "node" || !isLocalAgent(context, options)) return;
  for (const { folder, config } of packages) {
    if (folder !== undefined && config.capsid) assertCapsidPaths(folder, config.capsid);
  }
}

/** Throws if two of the packages claim the same host and path. The agent only checks against deployed releases. */
function checkHosts(_: Context, { scope, packages }: Draft): void {
  const owners = new Map<string, string>();
  for (const { service, config } of packages) {
    const { hosts = [], path = "/" } = programSettings(config).http ?? {};
    for (const site of new Set(hosts.map((host) => host + path))) {
      if (owners.has(site)) {
        throw new CellError(
          "ALREADY_EXISTS",
          `deploying ${scope?.app}: both ${owners.get(site)} and ${service} claim ${site}`,
        );
      }
      owners.set(site, service);
    }
  }
}
