import { expect, test } from "bun:test";
import { CellError, withReason } from "../../base/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import { FIRST_FORMAT } from "../../data/changes/mod.ts";
import type { CopyPeer, SessionHeader } from "../../data/replication/mod.ts";
import { CopyPeers } from "./copy_peers.ts";

/** Returns a follower that fails `openCopyAs` with this error, and answers `openCopy`. */
function followerWith(error: CellError): CopyPeer {
  const agent = { openCopyAs: () => [Promise.reject(error)], openCopy: () => [Buffer.from("id")] };
  const cluster: object = { networkFor: () => ({ remoteNodes: { agentOf: () => agent } }) };
  return new CopyPeers(cluster as Cluster, () => expect.unreachable()).of("orders", "bob");
}

test("a follower that is only just learning of the service is not taken for one of Cell 0.2.0", async () => {
  const header = {} as SessionHeader;
  await expect(followerWith(new CellError("NOT_FOUND", "no service")).open(header)).rejects.toThrow("no service");
  const older = followerWith(withReason(new CellError("NOT_FOUND", ""), { kind: "no-method", service: "peer" }));
  expect([(await older.open(header)).table.format, older.keepsOrder]).toEqual([FIRST_FORMAT, false]);
});
