import { type AppLock, scopedRelease } from "../../lib/deploy/app/mod.ts";
import { execute, plan, withImportAdvice } from "../../lib/deploy/mod.ts";
import type { Context, DeployOptions, Prepared, PreviewedRelease, Release } from "../../lib/deploy/model/mod.ts";
import { connectToDestination, isLocalAgent } from "../../lib/deploy/targets/mod.ts";
import { programSettings, publicPortsOf } from "../../lib/package/mod.ts";
import { firstExample } from "../call/example_call.ts";
import type { Program } from "../command/command.ts";
import { sayEvent } from "../deploy_output/print_event.ts";
import { sayPublicPorts } from "../deploy_output/public_addresses.ts";
import { sayPortAddresses } from "../deploy_output/port_addresses.ts";
import { saySiteAddresses } from "../deploy_output/site_addresses.ts";
import { sayNextRuns, scheduleExample } from "../events/schedules.ts";
import { environmentOf } from "../options/env_options.ts";
import { stderrStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { confirmPlan } from "../deploy_output/confirm_plan.ts";
import { deployContext } from "./deploy_context.ts";
import { assertBounds, type DeployFlags } from "./deploy_options.ts";

type Flags = DeployFlags & Pick<DeployOptions, "movesDatabase">;

/** `cell deploy` and `cell swap` of one service. A caller that has the application's lock passes it. */
export function deployService(program: Program, named: Release, flags: Flags, heldLock?: AppLock): Promise<void> {
  return withImportAdvice({ emit: sayEvent }, named.source, () => planAndExecute(program, named, flags, heldLock));
}

async function planAndExecute(
  program: Program,
  named: Release,
  flags: Flags,
  heldLock: AppLock | undefined,
): Promise<void> {
  const release = scopedRelease(named);
  const given = { ...flags, ...flags.replicas !== undefined && { instances: flags.replicas } };
  assertBounds(given);
  const variables = environmentOf(flags);
  // Connect before building, so that a missing agent is reported at once.
  const { target, on, ...destination } = await connectToDestination({ emit: sayEvent }, release, given);
  await using agent = destination.agent;
  const options = { ...given, variables, on };
  const context = { ...deployContext(program, agent, options), heldLock };
  await using planned = await plan(context, { release, target }, options);
  const only = planned.services[0]!;
  const { service, species, sha256, events } = only.built;
  if (flags.dryRun) {
    const { changes } = only.preview;
    if (flags.json) await printJson({ service, species, package: sha256, dryRun: true, changes });
    return sayNextRuns(service, events);
  }
  await confirmPlan(planned, flags.yes);
  let wantsExample = false;
  for await (const event of execute(context, planned)) {
    await context.emit(event);
    wantsExample ||= event.kind === "up" && !event.kept.isStopped;
  }
  await sayHowToVisit(context, only, options);
  sayNextRuns(service, events);
  if (wantsExample && !flags.json) sayExample(only);
}

/** Prints the addresses of a site, or the ports of a public gateway. */
async function sayHowToVisit(
  context: Context,
  { source, built, target }: PreviewedRelease,
  options: DeployOptions,
): Promise<void> {
  const { detach, variables } = options;
  if (programSettings(built.config).http !== undefined) {
    await saySiteAddresses(context.agent, [built.service], detach === true);
  }
  if (!detach) await sayPortAddresses(built.service, publicPortsOf(built.config));
  if (typeof source !== "string" && variables?.["GATEWAY_PUBLIC"] === "true" && !detach) {
    await sayPublicPorts(context.agent, target.kind === "node" && !target.spread && isLocalAgent(context, options));
  }
}

function sayExample({ source, built: { service, schema, config, events } }: Prepared): void {
  const example = scheduleExample(service, events) ??
    firstExample(service, schema, typeof source === "string" ? config : { role: source });
  if (example !== undefined) say(stderrStyle().dim(`Try: ${example}`));
}
