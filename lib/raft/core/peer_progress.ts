import { LearnerCatchUp } from "./learner_catch_up.ts";
import type { Position } from "./log_entry.ts";
import type { Log } from "./log.ts";
import type { RaftOptions } from "./options.ts";
import { RetransmitTimer } from "./retransmit_timer.ts";
import { SnapshotSender } from "./snapshot_sender.ts";
import { InflightWindow } from "./inflight_window.ts";

/** An answer that a leader misses for so many heartbeats may be lost. */
const RETRANSMIT_HEARTBEATS = 2;

/** A leader's knowledge of another member's log, and of the entries that are on their way there. */
export class PeerProgress {
  /** The member has the leader's log up to here, on its disk. */
  matchIndex = 0;
  /** The entry that is sent next. */
  nextIndex: number;
  /**
   * "probe": the leader looks for the place where the logs part, one message at a time. "replicate": it sends what
   * there is without waiting. "snapshot": the member needs what the leader's log does not hold any more.
   */
  mode: "probe" | "replicate" | "snapshot" = "probe";
  /** When the member has last said something. */
  heardAtMs: number;
  /** The last heartbeat that the member has answered. */
  confirmedRound = 0;
  /** The commit index that the member was told. */
  commitIndexSent = 0;
  /** Whether the member is to be asked if it got everything that was sent. */
  isInDoubt = false;
  /** Defined in mode "snapshot". */
  snapshot: SnapshotSender | undefined;
  /** When a member that was removed is no longer told anything; Infinity for members. */
  dropAtMs = Infinity;
  readonly catchUp: LearnerCatchUp;
  readonly #window: InflightWindow;
  readonly #retransmitTimer: RetransmitTimer;
  /** In mode "probe": whether an answer is due. */
  #isAwaited = false;

  constructor(lastIndex: number, options: RaftOptions, nowMs: number) {
    this.nextIndex = lastIndex + 1;
    this.heardAtMs = nowMs;
    this.catchUp = new LearnerCatchUp(lastIndex, nowMs);
    this.#window = new InflightWindow(options.inflightMessagesMax, options.inflightBytesMax);
    this.#retransmitTimer = new RetransmitTimer(RETRANSMIT_HEARTBEATS * options.heartbeatMs);
  }

  /** Whether something may be sent now, if there is something. */
  get isReady(): boolean {
    return this.mode === "probe" ? !this.#isAwaited : this.mode === "replicate" && !this.#window.isFull;
  }

  /** Entries up to `lastIndex` were sent. */
  onSent(lastIndex: number, bytes: number, nowMs: number): void {
    this.#retransmitTimer.begin(nowMs);
    if (this.mode === "probe") {
      this.#isAwaited = true;
      return;
    }
    this.nextIndex = lastIndex + 1;
    this.#window.add(lastIndex, bytes);
  }

  /** The member has everything up to `matchIndex`. `baseIndex` is where the leader's log begins. */
  onAppended(matchIndex: number, baseIndex: number, nowMs: number): void {
    if (matchIndex < this.matchIndex) return;
    this.matchIndex = matchIndex;
    if (this.mode === "snapshot" && matchIndex < baseIndex) {
      // The log has moved on past what the member has now: only a newer snapshot helps.
      if (this.snapshot!.isCoveredBy(matchIndex)) this.sendSnapshot();
      return;
    }
    if (this.mode !== "replicate") this.#enter("replicate");
    this.#retransmitTimer.end();
    this.#window.free(matchIndex);
    this.nextIndex = Math.max(this.nextIndex, matchIndex + 1);
    if (matchIndex < this.nextIndex - 1) this.#retransmitTimer.begin(nowMs);
  }

  /** The member has something else at `previousIndex`, and perhaps the same at `hint`. */
  onRefused(previousIndex: number, hint: Position, log: Log): void {
    const isOld = this.mode === "replicate" ? previousIndex <= this.matchIndex : previousIndex !== this.nextIndex - 1;
    if (isOld || this.mode === "snapshot") return;
    const common = log.lastIndexUpTo(Math.min(hint.index, previousIndex - 1), hint.term);
    this.#enter("probe");
    this.nextIndex = Math.max(common, this.matchIndex) + 1;
  }

  /** The member has answered a heartbeat: what it should have answered long before is lost. */
  onHeartbeatAnswer(round: number, nowMs: number): void {
    this.confirmedRound = Math.max(this.confirmedRound, round);
    if (!this.#retransmitTimer.isOver(nowMs)) return;
    this.isInDoubt = this.mode === "replicate";
    this.#isAwaited = false;
    this.snapshot?.repeat();
  }

  /** The member needs a snapshot. */
  sendSnapshot(): void {
    this.#enter("snapshot");
    this.snapshot = new SnapshotSender(this.#retransmitTimer);
  }

  #enter(mode: PeerProgress["mode"]): void {
    this.mode = mode;
    this.snapshot = undefined;
    this.isInDoubt = false;
    this.#isAwaited = false;
    this.#retransmitTimer.end();
    this.#window.clear();
    this.nextIndex = this.matchIndex + 1;
  }
}
