import { counted, DAY, nameList } from "../../base/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { handlerParts, LOCAL } from "../core/mod.ts";
import type { StreamCounts } from "../storage/mod.ts";
import type { EventHub } from "./event_hub.ts";
import type { HubParts } from "./hub_parts.ts";

/** A shorter wait is normal for a laptop, or for a link that is up once a day. */
const WAIT_MS_MAX = 1 * DAY;

/** Returns the findings about the events that wait for absent nodes, or that removed nodes have left behind. */
export function absentNodeFindings(hub: EventHub, streams: readonly StreamCounts[], nowMs: number): KnownFinding[] {
  // The backup's new states no longer name a removed node, so only the download has these events.
  const blocked = Array.from(
    hub.blockedAdoptions,
    ([subject, text]): KnownFinding => ({ code: "backup-incomplete", subject, text }),
  );
  return [...longWaits(hub, streams, nowMs), ...blocked];
}

/** Returns a finding for each handler whose events have waited more than a day for nodes that are away. */
function longWaits(
  { core, syncer: { link, registry } }: Pick<HubParts, "core" | "syncer">,
  streams: readonly StreamCounts[],
  nowMs: number,
): KnownFinding[] {
  if (link === undefined) return [];
  const reachable = new Set([LOCAL, ...link.liveMembers().map(({ id }) => id)]);
  const waits = [
    ...core.counts().map(({ handler, waiting, oldestMs }) => (
      { handler, events: waiting, oldestMs: oldestMs ?? 0, nodes: registry.handler(handler)?.nodes ?? [] }
    )),
    ...streams.filter(({ direction }) => direction === "out").map(({ handler, events, oldestAtMs, peer }) => (
      { handler, events, oldestMs: nowMs - (oldestAtMs ?? nowMs), nodes: [peer] }
    )),
  ].filter(({ nodes }) => nodes.length > 0 && !nodes.some((node) => reachable.has(node)));
  return [...Map.groupBy(waits, ({ handler }) => handler)].flatMap(([id, some]): KnownFinding[] => {
    const oldestMs = Math.max(...some.map((wait) => wait.oldestMs));
    if (oldestMs <= WAIT_MS_MAX) return [];
    const { handler } = handlerParts(id);
    const events = counted(some.reduce((total, wait) => total + wait.events, 0), "event");
    const names = [...new Set(some.flatMap(({ nodes }) => nodes).map((node) => link.nameOf(node)))];
    const text = `${handler} has ${events} waiting for ${nameList(names)}, the oldest for ` +
      `${counted(Math.floor(oldestMs / DAY), "day")}. Without a link: cell bundle export --for ${names[0]} FILE`;
    return [{ code: "events-wait-for-node", service: handler.split(".")[0]!, subject: handler, text }];
  });
}
