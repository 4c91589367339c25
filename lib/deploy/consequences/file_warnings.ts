/** Warnings for commands that separate a service from its data files. */
import { nameList } from "../../base/mod.ts";
import type { KeptService } from "../../service/agent_api/mod.ts";
import { type Context, report, type Reporter } from "../model/mod.ts";
import { neededCopyWarnings } from "./copy_warnings.ts";

/** After a change of a service: warns of files that it leaves behind, and of replicas that start without its files. */
export async function warnOfFiles(context: Context, service: string, before: KeptService | null): Promise<void> {
  const after = before && await context.agent.kept(service);
  if (before === null || after === null || (before.copies && after.copies)) return;
  warnOfFilesLeft(context, before, after);
  warnOfSeparateFiles(context, before, after);
}

/** Warns of nodes that have lost their replica but still have the service's files. */
function warnOfFilesLeft(context: Reporter, before: KeptService, after: KeptService): void {
  const service = after.name;
  const left = before.holders.filter(({ nodeId, wanted, hasData }) => {
    const now = after.holders.find((holder) => holder.nodeId === nodeId);
    // Warn only of nodes that the service is leaving or has left. A service that is scaled to 0 stays placed on the
    // node with its files.
    return wanted > 0 && (now?.hasData ?? hasData) && (now === undefined || now.state === "leaving");
  }).map(({ node }) => node);
  if (left.length === 0) return;
  const nodes = nameList(left);
  const text = `${service} leaves its files behind on ${nodes}: they stay in data/${service}, and are not in use`;
  report(context, "files-left-behind", service, text);
}

/** Warns if the only node with a replica has files, and other nodes now get replicas without those files. */
export function warnOfSeparateFiles(context: Reporter, before: KeptService, after: KeptService): void {
  const [home, ...others] = before.holders.filter(({ state }) => state !== "leaving");
  const chosen = after.holders.filter(({ wanted }) => wanted > 0);
  const added = chosen.filter(({ nodeId }) => nodeId !== home?.nodeId).map(({ node }) => node);
  if (!home?.hasData || others.length > 0 || added.length === 0 || added.length === chosen.length) return;
  const text = `${after.name} has files on ${home.node}, and starts without them on ${nameList(added)}. Each node ` +
    `keeps files of its own, so callers see different data. To undo this: cell scale ${after.name} 1`;
  report(context, "files-separate", after.name, text);
}

/** For a release with `before_release`, warns if replicas on several nodes may each have files to migrate. */
export function warnOfUnmigratedFiles(context: Reporter, { name, holders }: KeptService): void {
  const chosen = holders.filter(({ wanted }) => wanted > 0);
  if (chosen.length < 2 || !chosen.some(({ hasData }) => hasData)) return;
  const nodes = nameList(chosen.map(({ node }) => node));
  const text = `${name} has its own folder on each of ${nodes}, and before_release runs on only one. ` +
    `To change the files of another: cell exec ${name} --on NODE -- COMMAND`;
  report(context, "files-unmigrated", name, text);
}

/** Returns warnings for the services that were pinned to a removed node, or had their only files or a needed copy there. */
export function lostFilesWarnings(kept: readonly KeptService[], removed: string): string[] {
  return kept.flatMap(({ name, isPinned, waitsFor, holders }) => {
    const { node, wanted } = holders.find(({ nodeId }) => nodeId === removed) ?? {};
    if (node === undefined) return [];
    if (isPinned && wanted) return [`${name} loses its instances on ${node}, and no other node takes them over`];
    return node === waitsFor ? [`${name} has its files on ${node}, and starts on another node without them`] : [];
  }).concat(neededCopyWarnings(kept, removed));
}
