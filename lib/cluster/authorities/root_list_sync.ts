import { answerWithin, mapConcurrent, SECOND } from "../../base/mod.ts";
import { shortId, type SignedRootList } from "../../net/identity/mod.ts";
import type { PeerApi, PeerValue } from "../peer_api/mod.ts";

/**
 * The number of nodes to which a received change of the root key list is forwarded. Other nodes get it by their next
 * gossip exchange.
 */
const FANOUT = 4;
/** The number of nodes that the author of a change notifies concurrently. */
const TOLD_AT_ONCE = 16;
/** The maximum time for which a command that changed the root key list waits for unresponsive nodes. */
const TELL_ALL_MS_MAX = 3 * SECOND;
const NOTHING = new Uint8Array(0);

/** The dependencies of `RootListSync`. */
export interface RootListSyncOptions {
  readonly signedRoots: SignedRootList;
  /** Returns the ids of the other live members that support multiple roots. */
  listeners(): string[];
  agentOf(node: string): Pick<PeerApi, "roots">;
  log(line: string): void;
}

/** Synchronizes this node's list of root keys with the other nodes. */
export class RootListSync {
  /** The demoted root keys whose ignored statements have already been logged. */
  readonly #defiant = new Set<string>();
  #lastFault = "";

  constructor(private readonly options: RootListSyncOptions) {}

  /** See `PeerApi.roots`. */
  answer(message: PeerValue<"roots">): PeerValue<"roots"> {
    const { signedRoots } = this.options;
    this.#take(message.list);
    const digest = signedRoots.digest();
    return { digest, list: digest === message.digest ? NOTHING : signedRoots.encode() };
  }

  /** Syncs the root key list with one agent, in both directions. Rethrows the errors of the calls. */
  async compare(agent: Pick<PeerApi, "roots">): Promise<void> {
    const { signedRoots } = this.options;
    const answer = await agent.roots({ digest: signedRoots.digest(), list: NOTHING });
    this.#take(answer.list);
    if (signedRoots.digest() !== answer.digest) {
      await agent.roots({ digest: signedRoots.digest(), list: signedRoots.encode() });
    }
  }

  /** Syncs the root key list with a few random members. */
  tellSome(): void {
    const ranked = this.options.listeners().map((node) => ({ node, rank: Math.random() }));
    for (const { node } of ranked.sort((a, b) => a.rank - b.rank).slice(0, FANOUT)) void this.#tell(node);
  }

  /**
   * Syncs the root key list with all members. Resolves when all have answered, or after a few seconds while the sync
   * continues in the background.
   */
  async tellAll(): Promise<void> {
    const telling = mapConcurrent(this.options.listeners().toReversed(), TOLD_AT_ONCE, (node) => this.#tell(node));
    await answerWithin(telling, TELL_ALL_MS_MAX);
  }

  async #tell(node: string): Promise<void> {
    try {
      await this.compare(this.options.agentOf(node));
    } catch {
      // Skip an unreachable node. It syncs its root key list before its next gossip exchange.
    }
  }

  #take(list: Uint8Array): void {
    if (list.length === 0) return;
    const { signedRoots, log } = this.options;
    const { defiant, fault = this.#lastFault } = signedRoots.merge(list);
    if (fault !== this.#lastFault) log(`warn: another node's list of roots is refused: ${this.#lastFault = fault}`);
    for (const root of defiant.filter((root) => !this.#defiant.has(root))) {
      this.#defiant.add(root);
      log(
        `warn: another node has changes of the authorities that were signed by key ${
          shortId(root)
        }, which is demoted. ` +
          "They are ignored. Compare cell members holders on all nodes",
      );
    }
  }
}
