import { LearnerCatchUp } from "./learner_catch_up.ts";
import type { Position } from "./log_entry.ts";
import type { Log } from "./log.ts";
import type { RaftOptions } from "./options.ts";
import { RetransmitTimer } from "./retransmit_timer.ts";
import { SnapshotSender } from "./snapshot_sender.ts";
import { InflightWindow } from "./inflight_window.ts";

/** The number of heartbeat intervals after which an unanswered message may be considered lost. */
const RETRANSMIT_HEARTBEATS = 2;

/** A leader's knowledge of another member's log, and of the entries that are on their way there. */
export class PeerProgress {
  /** The highest index up to which the member has the leader's log on disk. */
  matchIndex = 0;
  /** The index of the next entry to send. */
  nextIndex: number;
  /**
   * The replication mode. "probe": the leader searches for the point where the logs diverge, one message at a time.
   * "replicate": it pipelines entries. "snapshot": the member needs entries that the leader has compacted.
   */
  mode: "probe" | "replicate" | "snapshot" = "probe";
  /** When the last message from the member arrived. */
  heardAtMs: number;
  /** The last heartbeat that the member has answered. */
  confirmedRound = 0;
  /** The commit index that the member was told. */
  commitIndexSent = 0;
  /** Whether to send an empty append, to check that the member has received all entries sent. */
  isInDoubt = false;
  /** The snapshot transfer; set only in mode "snapshot". */
  snapshot: SnapshotSender | undefined;
  /** When the leader stops sending to a removed member; Infinity for a current member. */
  dropAtMs = Infinity;
  readonly catchUp: LearnerCatchUp;
  readonly #window: InflightWindow;
  readonly #retransmitTimer: RetransmitTimer;
  /** Whether a probe is awaiting its answer, in mode "probe". */
  #isAwaited = false;

  constructor(lastIndex: number, options: RaftOptions, nowMs: number) {
    this.nextIndex = lastIndex + 1;
    this.heardAtMs = nowMs;
    this.catchUp = new LearnerCatchUp(lastIndex, nowMs);
    this.#window = new InflightWindow(options.inflightMessagesMax, options.inflightBytesMax);
    this.#retransmitTimer = new RetransmitTimer(RETRANSMIT_HEARTBEATS * options.heartbeatMs);
  }

  /** Whether flow control allows sending entries now. */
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

  /** Handles the member's acknowledgement up to `matchIndex`. `baseIndex` is where the leader's log begins. */
  onAppended(matchIndex: number, baseIndex: number, nowMs: number): void {
    if (matchIndex < this.matchIndex) return;
    this.matchIndex = matchIndex;
    if (this.mode === "snapshot" && matchIndex < baseIndex) {
      // The log was compacted beyond the member's new match index, so it needs a newer snapshot.
      if (this.snapshot!.isCoveredBy(matchIndex)) this.sendSnapshot();
      return;
    }
    if (this.mode !== "replicate") this.#enter("replicate");
    this.#retransmitTimer.end();
    this.#window.free(matchIndex);
    this.nextIndex = Math.max(this.nextIndex, matchIndex + 1);
    if (matchIndex < this.nextIndex - 1) this.#retransmitTimer.begin(nowMs);
  }

  /** Handles a refused append: the member's log differs at `previousIndex`, and may match at `hint`. */
  onRefused(previousIndex: number, hint: Position, log: Log): void {
    const isOld = this.mode === "replicate" ? previousIndex <= this.matchIndex : previousIndex !== this.nextIndex - 1;
    if (isOld || this.mode === "snapshot") return;
    const common = log.lastIndexUpTo(Math.min(hint.index, previousIndex - 1), hint.term);
    this.#enter("probe");
    this.nextIndex = Math.max(common, this.matchIndex) + 1;
  }

  /** Handles a heartbeat answer. An append or snapshot piece that is long overdue by now counts as lost. */
  onHeartbeatAnswer(round: number, nowMs: number): void {
    this.confirmedRound = Math.max(this.confirmedRound, round);
    if (!this.#retransmitTimer.isOver(nowMs)) return;
    this.isInDoubt = this.mode === "replicate";
    this.#isAwaited = false;
    this.snapshot?.repeat();
  }

  /** Switches to sending the member a snapshot. */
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
