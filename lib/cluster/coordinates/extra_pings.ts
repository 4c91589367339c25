import { MS } from "../../base/mod.ts";
import type { GossipNode } from "../gossip/mod.ts";
import { SAMPLES_PER_NEAR, SPRINGS_MAX } from "../../vivaldi/mod.ts";

/** The interval between extra pings during fast sampling. */
export const HURRY_MS = 200 * MS;
/** The number of extra pings for each new member. At most `PINGS_OWED_MAX` are pending. */
export const PINGS_PER_MEMBER = 12;
export const PINGS_OWED_MAX = 48;
/** Among more members than this, a further one hardly moves the coordinates of the others. */
const HURRYING_MEMBERS_MAX = 12;

/**
 * Sends pings in addition to gossip's probes. A stable cluster needs none, unless it is so large that random probes
 * rarely hit near peers.
 */
export class ExtraPings {
  #owed = 0;
  #sent = 0;
  #timer: ReturnType<typeof setInterval> | undefined;
  #answers = 0;
  /** The near peer that was last sent an extra ping. Its answer must not trigger another. */
  #asked: string | undefined;

  /** `nearPeer` gives the near peer to sample next. */
  constructor(
    private readonly gossip: Pick<GossipNode, "ping" | "members" | "live">,
    private readonly nearPeer: () => string | undefined,
  ) {}

  /**
   * Samples faster for a few seconds because `members` nodes have joined. In a large cluster, only a new node does so.
   */
  hurry(members: number): void {
    if (members === 0 || (this.gossip.live > HURRYING_MEMBERS_MAX && this.#sent >= PINGS_OWED_MAX)) return;
    this.#owed = Math.min(PINGS_OWED_MAX, this.#owed + members * PINGS_PER_MEMBER);
    this.#timer ??= setInterval(() => this.#pingNext(), HURRY_MS).unref();
  }

  /** Handles a node's answer to a ping. In a large cluster, every few answers trigger an extra ping to a near peer. */
  onSample(node: string): void {
    if (node === this.#asked) return void (this.#asked = undefined);
    if (!this.#isLarge || ++this.#answers % (SAMPLES_PER_NEAR - 1) !== 0) return;
    this.#asked = this.nearPeer();
    if (this.#asked !== undefined) this.gossip.ping(this.#asked);
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#owed = 0;
  }

  /** Whether the cluster has more peers than `SPRINGS_MAX`, the number whose measurements Vivaldi retains. */
  get #isLarge(): boolean {
    return this.gossip.live - 1 > SPRINGS_MAX;
  }

  #pingNext(): void {
    const others = this.gossip.members().filter(({ isSelf, state }) => !isSelf && state === "alive");
    const next = this.#isLarge ? Math.floor(Math.random() * others.length) : this.#sent % others.length;
    this.#sent++;
    if (others.length > 0) this.gossip.ping(others[next]!.id);
    if (--this.#owed === 0) this.stop();
  }
}
