/** The checks of `[app] prefix`. Adding or removing that line renames all services of an application. */
import { type AppNames, CellError, nameList } from "../../base/mod.ts";
import { isServiceName } from "../../host/home/mod.ts";
import {
  type AgentClient,
  nameOwners,
  packagedApps,
  type ServiceOwner,
  serviceOwners,
  withoutStage,
} from "../../service/agent_client/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";
import { deployedMembers, findFiles, folderText, membersOf, moveAdvice } from "../app/mod.ts";

/** A service that gets a new name in this deploy. */
interface Rename {
  readonly from: string;
  readonly to: string;
  /** The state of the old name. An `unknown` one has no owner, but may have run this application's code. */
  readonly state: "deployed" | "absent" | "unknown";
}

/** Returns the name that a service would have with the opposite `[app] prefix`. */
export function otherName(service: string, { name, prefixed }: AppNames): string {
  if (prefixed.length === 0) return `${name}-${service}`;
  return service.startsWith(`${name}-`) ? service.slice(name.length + 1) : service;
}

/** Throws FAILED_PRECONDITION if a changed `[app] prefix` would leave data or secrets under the old names. */
export async function checkPrefix(context: Context, { owner, scope, packages }: Draft): Promise<void> {
  if (owner === undefined) return;
  const { agent } = context;
  const renames = await findRenames(agent, owner, (scope?.services ?? packages).map(({ service }) => service));
  const files = await findFiles(agent, renames.flatMap(({ from, to }) => [from, to]));
  // `planSecrets` copies generated secrets from the members that have left the folder.
  const copied = scope && renames.length > 0 ? deployedMembers(await membersOf(agent, scope.app)) : [];
  const refusals: string[] = [];
  for (const rename of renames) {
    const lines = await strandedBy(agent, rename, files, copied.includes(rename.from) ? owner.generatedSecrets : []);
    if (rename.state !== "unknown") refusals.push(...lines);
    // An application is checked before and after its build, and warned once.
    else if (lines.length > 0 && packages.length > 0) {
      const text = `${rename.to} gets nothing of ${rename.from}, whose application is not known`;
      report(context, "files-left-behind", rename.from, [text, ...lines].join("\n  "));
    }
  }
  if (refusals.length === 0) return;
  const [change, undo] = owner.prefixed.length > 0 ? ["adding", "Remove"] : ["removing", "Restore"];
  const headline = `${change} [app] prefix = true renames the services of ${owner.name}, and would strand their ` +
    `data or secrets. Nothing was changed. ${undo} that line, or take them along and deploy with --prune:`;
  throw new CellError("FAILED_PRECONDITION", [headline, ...refusals].join("\n  "));
}

/** Throws FAILED_PRECONDITION if a prefixed service has left the folder, while another one still uses its short name. */
export function checkLeftCallees(_: Context, { app, owner, options }: Draft): void {
  if (app === undefined || !owner?.prefixed.length || options.force) return;
  for (const service of app.order.left) {
    const short = otherName(service, owner);
    const callers = app.links.filter(({ calls }) => calls.includes(short)).map(({ name }) => name);
    if (short === service || callers.length === 0) continue;
    throw new CellError(
      "FAILED_PRECONDITION",
      `${service} has left the folder, so ${nameList(callers)} would call a ${short} outside of the application. ` +
        "Nothing was changed. --force deploys it anyway",
    );
  }
}

/** Warns at a first deploy if the prefix is the name of the checkout's folder. */
export function checkAppName(context: Context, { scope, services }: Draft): void {
  if (!scope?.names.prefixed.length || scope.isNamed || services.some(({ action }) => action !== "create")) return;
  const text = "the prefix comes from the folder's name, so a checkout in a folder of another name deploys a second " +
    `application. To prevent that, write: [app] name = "${scope.names.name}"`;
  report(context, "app-unnamed", undefined, text);
}

async function findRenames(agent: AgentClient, app: AppNames, services: readonly string[]): Promise<Rename[]> {
  const deployed = (await serviceOwners(agent, services)).map(({ service }) => service);
  const pairs = services.filter((to) => !deployed.includes(to)).map((to) => ({ from: otherName(to, app), to }))
    .filter(({ from }) => isServiceName(from) && !services.includes(from));
  if (pairs.length === 0) return [];
  const old = pairs.map(({ from }) => from);
  const isAdded = app.prefixed.length > 0;
  // Only its package tells a prefixed shop-web from the service of a folder shop-web.
  const owners: ServiceOwner[] = isAdded
    ? await nameOwners(agent, old)
    : (await packagedApps(agent, old)).filter((one) => one.hasPrefix);
  const members = isAdded ? await agent.appMembers() : [];
  return pairs.flatMap((pair): Rename[] => {
    const current = owners.find(({ service }) => service === pair.from);
    const last = current ?? members.find(({ service }) => service === pair.from);
    if (last === undefined) return isAdded ? [{ ...pair, state: "unknown" }] : [];
    const state = current === undefined || current.isWaiting ? "absent" : "deployed";
    return withoutStage(last.app) === app.name ? [{ ...pair, state }] : [];
  });
}

/** Returns a line for the data and for each secret that only the old name has, with the way to take it along. */
async function strandedBy(
  agent: AgentClient,
  { from, to, state }: Rename,
  files: ReadonlyMap<string, string[]>,
  copiedSecrets: readonly string[] = [],
): Promise<string[]> {
  const [had, has] = await Promise.all([agent.secrets(from), agent.secrets(to)]);
  const secrets = had.filter(({ name }) => !copiedSecrets.includes(name) && !has.some((one) => one.name === name));
  const nodes = files.get(from);
  // Files under both names are refused too: those under the new name may be old, or of another application.
  const aside = files.has(to) ? `move data/${to} aside, ` : "";
  return [
    ...nodes ? [`${folderText(from, nodes)}: ${aside}${moveAdvice(from, to, state !== "absent")}`] : [],
    ...secrets.map(({ name }) => `the secret ${name} of ${from}: cell secret set ${to} ${name} --new`),
  ];
}
