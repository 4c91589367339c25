import { expect, test } from "bun:test";
import { EMPTY_CONFIGURATION } from "../membership/mod.ts";
import { DEFAULTS } from "./options.ts";
import { PeerProgress } from "./peer_progress.ts";

/** A member that is being sent the snapshot of entry 91. */
function sendingSnapshot(): PeerProgress {
  const progress = new PeerProgress(99, DEFAULTS, 0);
  progress.sendSnapshot();
  progress.snapshot!.pieceRequest("a", 91);
  const piece = { id: "91", index: 91, offset: 0, data: new Uint8Array(1), isLast: true };
  progress.snapshot!.onPiece(piece, (index) => ({ index, term: 1, configuration: EMPTY_CONFIGURATION }), 0);
  return progress;
}

test("a member that has more than its snapshot, and less than the log, gets a newer one", () => {
  for (const matchIndex of [91, 93]) {
    const progress = sendingSnapshot();
    progress.onAppended(matchIndex, 99, 0);
    expect(progress.mode).toBe("snapshot");
    expect(progress.snapshot!.pieceRequest("a", 99)).toEqual({ for: "a", id: undefined, indexMin: 99, offset: 0 });
  }
});

test("a member whose snapshot has arrived goes on with the log", () => {
  const progress = sendingSnapshot();
  progress.onAppended(91, 91, 0);
  expect(progress.mode).toBe("replicate");
  expect(progress.nextIndex).toBe(92);
});

test("an answer from before the snapshot does not stop it", () => {
  const progress = sendingSnapshot();
  progress.onAppended(40, 91, 0);
  expect(progress.snapshot!.pieceRequest("a", 91)).toBeUndefined();
  expect(progress.mode).toBe("snapshot");
});

test("a lost message is asked for again after a while, and then less and less often", () => {
  const progress = new PeerProgress(0, DEFAULTS, 0);
  progress.onSent(1, 1, 0);
  const asked: number[] = [];
  for (let nowMs = 0; nowMs <= 3_000; nowMs += 100) {
    progress.onHeartbeatAnswer(1, nowMs);
    if (!progress.isReady) continue;
    asked.push(nowMs);
    progress.onSent(1, 1, nowMs);
  }
  expect(asked).toEqual([200, 600, 1_400, 3_000]);
});
