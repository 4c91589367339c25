import { type AppNames, nameList, plainName } from "../../base/mod.ts";
import { currentStage } from "../../host/home/mod.ts";
import { type BuiltPackage, dataSettings, packageManifest } from "../../package/mod.ts";
import { withoutStage } from "../../service/agent_client/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";
import { otherName } from "./prefix_checks.ts";
import { findFiles, folderText, moveAdvice } from "../app/mod.ts";

/** Reports the files with which each new service starts, and those that the application leaves behind. */
export async function checkData(context: Context, draft: Draft): Promise<void> {
  const { agent } = context;
  const { owner, app, services } = draft;
  const created = services.filter(({ action, source }) => action === "create" && typeof source === "string")
    .map(({ built }) => built.service);
  const members = created.length === 0 ? [] : await agent.appMembers();
  const formerOwners = new Map(members.map(({ service, app }) => [service, withoutStage(app)]));
  if (owner === undefined && !created.some((service) => formerOwners.has(service))) return;
  const left = app?.order.left ?? [];
  const files = await findFiles(agent, [...created, ...left]);
  const empty = created.filter((service) => !files.has(service));
  if (owner && !draft.options.dataFrom) {
    reportFirstData(
      context,
      draft.packages.filter(({ service }) => empty.includes(service)),
    );
  }
  for (const [service, nodes] of files) {
    const folder = folderText(service, nodes);
    if (created.includes(service)) reportFound(context, service, folder, formerOwners.get(service), owner);
    else if (draft.options.prune || empty.length > 0) {
      const lines = [`${service} leaves its data behind, in ${folder}`, ...renameAdvice(draft, service, empty)];
      report(context, "files-left-behind", service, lines.join("\n  "));
    }
  }
}

/** Reports the initial data of services that have no files on any node. */
function reportFirstData(context: Context, packages: readonly BuiltPackage[]): void {
  const empty = packages.filter((built) => !hasPackedData(built)).map(({ service }) => service);
  if (empty.length > 0) {
    const text = `${nameList(empty)} ${empty.length === 1 ? "starts" : "start"} empty, without data`;
    report(context, "starts-empty", undefined, text);
  }
  for (const { service } of packages.filter(hasPackedData)) {
    report(context, "starts-filled", service, `${service} starts with only the data in its package`);
  }
}

function hasPackedData({ sha256 }: BuiltPackage): boolean {
  return Object.values(packageManifest(sha256).tree?.writable ?? {}).some(Boolean);
}

function reportFound(
  context: Context,
  service: string,
  folder: string,
  former: string | undefined,
  owner: AppNames | undefined,
): void {
  if (former !== undefined && former !== owner?.name) {
    const other = owner?.prefixed.length === 0 ? "write [app] prefix = true" : "choose another name";
    const text = `${service} finds the files of the application ${former} in ${folder}. ` +
      `To start it empty, move that folder away or ${other}`;
    report(context, "files-of-other-app", service, text);
  } else if (currentStage() === undefined) {
    // For a stage, `checkStage` has said so.
    report(context, "files-found", service, `${service} finds the files of an earlier service in ${folder}`);
  }
}

/** Says how to take data along, in case one of the `empty` services is the service `old` under a new name. */
function renameAdvice({ app, owner, packages, options }: Draft, old: string, empty: readonly string[]): string[] {
  if (empty.length === 0) return [];
  const withItsHost = app?.links.find(({ name, hostOwners }) => empty.includes(name) && hostOwners?.includes(old));
  const renamed = withItsHost?.name ?? (empty.length === 1 ? empty[0]! : "NEW");
  const hasCopies = packages.some(({ service, config }) => service === renamed && dataSettings(config) !== undefined);
  const afterwards = hasCopies
    ? `in Cell's home there: cell data push ${renamed} data/${old}`
    : `cell stop ${renamed}, replace its folder data/${renamed} with data/${old}, and cell restart ${renamed}`;
  const short = plainName(owner?.prefixed.length ? otherName(old, owner) : old, currentStage());
  return [
    `If it is renamed to ${renamed}, this line in its cell.toml keeps the name and the data: [cell] name = "${short}"`,
    options.dryRun
      ? `To take the data along to the new name instead: ${moveAdvice(old, renamed, true)}`
      : `To take the data along after this deploy: ${options.prune ? "" : `cell stop ${old}, `}${afterwards}`,
  ];
}
