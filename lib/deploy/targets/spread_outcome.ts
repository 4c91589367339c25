import { CellError, nameList, nodesText } from "../../base/mod.ts";
import { RolloutError, type ShareOutcome } from "../model/mod.ts";

/** Throws if the deploy failed on any node. The error names the nodes, the reasons, and what runs now. */
export function assertAll(service: string, outcomes: readonly ShareOutcome[]): void {
  const failed = outcomes.filter(({ error }) => error !== null);
  const [first] = failed;
  if (first === undefined) return;
  const nodesWith = (isMeant: (outcome: ShareOutcome) => boolean): string[] =>
    outcomes.filter(isMeant).map(({ node }) => node);
  const done = nodesWith(({ error }) => error === null);
  const old = nodesWith(({ oldRelease }) => oldRelease !== null);
  // A service's first release stays deployed on a node even if it fails to start, as it does without `--spread`.
  const broken = nodesWith(({ error, action }) => error !== null && action === "created");
  const removal = old.length === 0 ? `: \`cell rm ${service} --on NODE\` forgets it` : "";
  const rest = [
    done.length > 0 && `It is deployed on ${done.join(", ")}.`,
    old.length > 0 && `Calls go on: the old release answers on ${nodesText(old, outcomes.length)}.`,
    broken.length > 0 && `It stays deployed on ${broken.join(", ")}${removal}.`,
    done.length + old.length === 0 && "The new release runs on none.",
    "Deploy it again when that is fixed: nodes that are up to date do not change.",
  ];
  throw new CellError(
    "ABORTED",
    `deploying ${service}: ${failed.length} of ${outcomes.length} nodes failed (${
      failed.map(({ node }) => node).join(", ")
    }). ${rest.filter(Boolean).join(" ")}\n${first.node}: ${first.error!.message}`,
  );
}

/** Throws if a release was replaced while some nodes were unreachable, since they may return with the old release. */
export function assertNoneSkipped(
  service: string,
  outcomes: readonly ShareOutcome[],
  skipped: readonly string[],
): void {
  if (skipped.length === 0 || !outcomes.some(({ action }) => action === "swapping")) return;
  const done = nameList(outcomes.map(({ node }) => node));
  throw new RolloutError(
    `${service} has its new release on ${done}, but the roll-out skipped ${
      nameList(skipped)
    }. A node that comes back ` +
      "runs the release that it had: deploy again then. With --keep it catches up by itself. See cell help guide kept-services.",
  );
}
