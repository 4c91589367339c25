import { endingIn } from "../../base/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import type { KnownEntry } from "../../service/history/mod.ts";
import type { Failure, InstanceId } from "../core/mod.ts";
import { explainExit } from "../crash_log/mod.ts";
import type { StoredRelease } from "../../state/mod.ts";
import { undoneKey } from "./kept.ts";

/** The entry for an instance that has just ended unasked. It quotes the error, because the log does not last 90 days. */
export function crashEntry(
  id: InstanceId,
  release: StoredRelease,
  reason: string,
  leases: { fenceOf(service: string): number | undefined },
): KnownEntry {
  const instance = formatInstanceId(id);
  const ending = endingIn(reason);
  const about = { at: new Date(), service: id.service, release: numberOf(release) };
  // The log cannot tell: a stalled worker is killed by the kernel's timer, and writes no line.
  if (release.marks.isLeased && ending === undefined && leases.fenceOf(id.service) === undefined) {
    return { ...about, kind: "lease-lost", text: `${instance} was ended, because its node had lost the lease` };
  }
  const text = `${instance} crashed: ${explainExit(instance, reason, ending)}`;
  return { ...about, kind: "crash", text };
}

/** The entry for a release that has just failed its trial or its `before_release` on this node. */
export function undoneEntry(service: string, tried: StoredRelease, { reason, instance }: Failure): KnownEntry {
  const release = numberOf(tried);
  const why = instance ? explainExit(formatInstanceId({ service, ...instance }), reason, instance.ending) : reason;
  // A first release on one node has nothing to go back to, and stays deployed.
  const isUndone = tried.role === "candidate" || tried.marks.kept !== undefined;
  const text = `release ${release} failed${isUndone ? " and was undone" : ""}: ${why}`;
  return { at: new Date(), kind: "undone", service, release, text, ...tried.marks.kept && { key: undoneKey(release) } };
}

/** Users know a service's releases by the cluster's numbers. */
function numberOf({ number, marks }: StoredRelease): number {
  return marks.kept?.number ?? number;
}
