import type { DataPolicy } from "../../package/data_policy/mod.ts";
import { type CopyLink, SLOW_MS } from "./copy_link.ts";
import type { CopyName, OwnerRecord } from "./owner_record.ts";

type Link = Pick<CopyLink, "id" | "node" | "lagMs" | "hasCaughtUp" | "answeredAtMs" | "isSilent" | "error">;

/**
 * Computes the next in-sync set. Copies that have caught up join it. A slow or lost copy leaves, unless fewer than
 * `minCopies` would remain: then no write is confirmed anyway, and the copy may still take over. An unwanted copy
 * leaves once all wanted copies are in the set.
 */
export function nextInSync(
  record: OwnerRecord,
  links: readonly Link[],
  wanted: readonly string[],
  { minCopies, awaitsBusyFollower }: DataPolicy,
): CopyName[] {
  const linkOf = ({ id, node }: CopyName): Link | undefined =>
    links.find((link) => link.node === node && (link.id ?? id) === id);
  const isHealthy = (copy: CopyName): boolean =>
    copy.id === record.owner || (linkOf(copy)?.lagMs ?? Infinity) < SLOW_MS;
  const joining = links.filter(({ id, hasCaughtUp }) => hasCaughtUp && !record.inSync.some((copy) => copy.id === id));
  const healthy = [...record.inSync.filter(isHealthy), ...joining.map(({ id, node }) => ({ id: id!, node }))];
  const isComplete = wanted.every((node) => healthy.some((copy) => copy.node === node));
  const chosen = healthy.filter(({ id, node }) => !isComplete || id === record.owner || wanted.includes(node));
  const answeredAtMs = (copy: CopyName): number => Math.max(0, linkOf(copy)?.answeredAtMs ?? 0);
  const others = record.inSync.filter((copy) => !chosen.includes(copy)).sort((one, other) =>
    answeredAtMs(other) - answeredAtMs(one)
  );
  const kept = [...chosen, ...others.slice(0, Math.max(0, minCopies - chosen.length))];
  if (kept.length === 1 && awaitsBusyFollower) {
    const isReceiving = (copy: CopyName): boolean => {
      const link = linkOf(copy);
      return link !== undefined && !link.isSilent && link.error === undefined && wanted.includes(copy.node);
    };
    kept.push(...others.filter(isReceiving).slice(0, 1));
  }
  return kept.sort((one, other) => one.id < other.id ? -1 : 1);
}
