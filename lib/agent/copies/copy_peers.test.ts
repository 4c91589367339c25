import { expect, mock, test } from "bun:test";
import { CellError, withReason } from "../../base/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import { FIRST_FORMAT } from "../../data/changes/mod.ts";
import type { CopyPeer, SessionHeader } from "../../data/replication/mod.ts";
import { CopyPeers } from "./copy_peers.ts";

/** Returns a follower that fails `openCopyAs` with this error, and answers `openCopy`. */
function followerWith(error: CellError): CopyPeer {
  return followerOf({ openCopyAs: () => [Promise.reject(error)], openCopy: () => [Buffer.from("id")] });
}

function followerOf(agent: object): CopyPeer {
  const cluster: object = { networkFor: () => ({ remoteNodes: { agentOf: () => agent } }) };
  return new CopyPeers(cluster as Cluster, () => expect.unreachable()).of("orders", "bob");
}

test("a follower that is only just learning of the service is not taken for one of Cell 0.2.0", async () => {
  const header = {} as SessionHeader;
  await expect(followerWith(new CellError("NOT_FOUND", "no service")).open(header)).rejects.toThrow("no service");
  const older = followerWith(withReason(new CellError("NOT_FOUND", ""), { kind: "no-method", service: "peer" }));
  expect([(await older.open(header)).table.format, older.keepsOrder]).toEqual([FIRST_FORMAT, false]);
});

test("a follower that cannot take the failovers gets its session without them", async () => {
  const tooOld = withReason(new CellError("NOT_FOUND", ""), { kind: "no-method", service: "peer" });
  const openCopyAs = mock(() => [Uint8Array.of(FIRST_FORMAT), Buffer.from("id")]);
  const follower = followerOf({ openCopyAfter: () => [Promise.reject(tooOld)], openCopyAs });
  const header: object = { epoch: 2, failovers: [{ copy: "one", epoch: 2, from: { epoch: 1, counter: 1 } }] };
  expect([(await follower.open(header as SessionHeader)).id, follower.keepsOrder]).toEqual(["id", true]);
  expect(openCopyAs).toHaveBeenCalledWith("orders", { epoch: 2 }, expect.anything(), expect.anything());
});
