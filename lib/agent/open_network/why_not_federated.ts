import { toCellError } from "../../base/mod.ts";
import { localAgent } from "../../service/network/mod.ts";

/** Says why other clusters cannot find this cluster's services with `public = true`; undefined if no cause is known. */
export async function whyNotFederated(): Promise<string | undefined> {
  const why = await obstacle().catch((error: unknown) => toCellError(error).message);
  return why && `public = true has no effect: ${why}`;
}

async function obstacle(): Promise<string | undefined> {
  if (localAgent().state() === "offline") {
    return "this node's network is off. Turn it on with cell token create, and run cell deploy dht";
  }
  const { callDht } = await import("../../registry/mod.ts");
  const stats = await callDht("stats", undefined, "auto");
  if (stats === undefined) return "no dht runs in this cluster. Run: cell deploy dht --bootstrap HOST:PORT";
  const { assertAuthorityHasRole } = await import("../../dht/federation/mod.ts");
  await assertAuthorityHasRole({ service: "dht" });
  return stats.nodes === 0
    ? "the dht knows no other node, so none has stored its record. See: cell dht stats"
    : undefined;
}
