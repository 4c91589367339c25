import { CellError, mapConcurrent, Notifier, toCellError, withoutRepeats } from "../../base/mod.ts";
import type { NotifyApi, NotifyStatus, NotifyTarget, NotifyUrl } from "../../service/agent_api/mod.ts";
import {
  type Destination,
  mergeStates,
  NotifyCore,
  type NotifyEnvironment,
  type Post,
  ROUND_MS,
  type SharedState,
} from "./core/mod.ts";
import { linesOf } from "./message_body.ts";
import { readExchange } from "./read_exchange.ts";
import { StateFile } from "./state_file.ts";
import type { Survey } from "./survey.ts";
import { callWebhook, checkedUrl, domainOf } from "./webhook.ts";

const DESTINATIONS_MAX = 8;
const EXCHANGES_AT_ONCE = 32;

/** Another member of the cluster. */
export interface NotifyPeer {
  readonly name: string;
  /**
   * Sends this node's notification state to the peer and returns the peer's, each as an `Exchange` in JSON. Throws with
   * the reason if the peer cannot take part.
   */
  exchange(json: string): Promise<string>;
}

/** The dependencies of a `NotifyNode`. */
export interface NotifyNodeOptions extends NotifyEnvironment {
  /** See `StateFile`. */
  readonly path: string;
  readonly ended: AbortSignal;
  peers(): NotifyPeer[];
  /**
   * Whether this node has left its cluster or was removed. It must then stop calling the heartbeat URL, or its calls
   * would hide a failure of the cluster.
   */
  isOut(): boolean;
  log(line: string): void;
}

/** Connects a `NotifyCore` with the other agents, the disk and the URLs. */
export class NotifyNode implements NotifyApi {
  readonly #file: StateFile;
  readonly #core: NotifyCore;
  /** Notified when a URL may have been added. */
  readonly #changed = new Notifier();
  #survey: Survey | undefined;
  readonly #logOnce = withoutRepeats((line) => this.options.log(line));

  constructor(private readonly options: NotifyNodeOptions) {
    this.#file = new StateFile(options.path);
    this.#core = new NotifyCore(this.#file.read(options.log), options);
  }

  get #destinations(): readonly Destination[] {
    return this.#core.state.destinations;
  }

  /**
   * Periodically checks for problems and sends notifications, until the agent ends. While no URL is set, it waits for
   * one without a timer.
   */
  async run(): Promise<void> {
    const { ended } = this.options;
    while (!ended.aborted) {
      await this.#round().catch((error: unknown) => this.#warn(error));
      if (this.#destinations.length > 0) await new Notifier().after(0, ended, ROUND_MS);
      else {
        this.#survey?.close();
        await this.#changed.after(this.#changed.count, ended);
      }
    }
    this.#survey?.close();
  }

  /** See `PeerApi.exchangeNotify`. */
  async answer(json: string): Promise<string> {
    this.#core.onExchange(readExchange(json));
    await this.#save();
    return JSON.stringify(this.#core.exchange);
  }

  async notifyStatus(): Promise<NotifyStatus> {
    const warnings = await this.#exchange();
    if (this.options.isOut()) warnings.push("this node sends nothing, because it is no longer in its cluster");
    const sender = this.#destinations.length > 0 ? this.#core.sender : null;
    return { targets: this.#destinations.map(targetOf), sender, warnings };
  }

  async addNotify(urls: NotifyUrl[]): Promise<NotifyStatus> {
    const checked = urls.map(({ kind, url }) => ({ kind, url: checkedUrl(url) }));
    await this.#exchange();
    const known = this.#destinations;
    const added = checked.filter(({ kind, url }) => !known.some((one) => one.kind === kind && one.url === url))
      .map((one): Destination => ({ id: crypto.randomUUID().slice(0, 8), ...one, clock: 0, error: null, told: [] }));
    if (known.length + added.length > DESTINATIONS_MAX) {
      throw new CellError("RESOURCE_EXHAUSTED", `a cluster has ${DESTINATIONS_MAX} URLs at most: see cell notify rm`);
    }
    this.#core.elect(known.length === 0);
    return await this.#change({ destinations: added, removed: [] });
  }

  async removeNotify(id: string): Promise<NotifyStatus> {
    if (this.#destinations.some((one) => one.id === id)) return await this.#change({ destinations: [], removed: [id] });
    // The user may have given the secret URL as the id, so the error does not quote it.
    throw new CellError("NOT_FOUND", "no URL has this id: cell notify ls shows the ids");
  }

  async testNotify(): Promise<NotifyTarget[]> {
    const lines = [`Test from node ${this.options.self().name}: Cell reports problems here`];
    return await Promise.all(this.#destinations.map(async (destination) => {
      const { error } = await callWebhook(destination, lines);
      this.#core.setError(destination, error);
      return targetOf({ ...destination, error });
    }));
  }

  /** Stores a change and then applies it. Throws if it cannot be stored. */
  async #change(change: SharedState): Promise<NotifyStatus> {
    await this.#file.write(mergeStates(this.#core.state, change));
    this.#core.merge(change);
    return await this.notifyStatus();
  }

  async #round(): Promise<void> {
    const { isOut, ended } = this.options;
    if (this.#destinations.length === 0 || isOut() || !this.#core.elect(false)) return this.#survey?.close();
    await this.#exchange();
    if (!this.#core.elect(false)) return;
    this.#survey ??= new (await import("./survey.ts")).Survey();
    const posts = this.#core.observe(await this.#survey.problems());
    if (!ended.aborted) await Promise.all(posts.map((post) => this.#post(post)));
  }

  async #post(post: Post): Promise<void> {
    const { destination, message } = post;
    const outcome = await callWebhook(destination, message === undefined ? [] : linesOf(message));
    this.#core.onPosted(post, outcome);
    const name = `${destination.id} at ${domainOf(destination.url)}`;
    if (outcome.error === null && message !== undefined) {
      this.options.log(`notify: sent a message to ${name}`);
      await Promise.all([this.#save(), this.#exchange()]);
    } else if (outcome.error !== null && outcome.error !== destination.error) {
      this.options.log(`warn: notify: the request to ${name} has failed, and is retried: ${outcome.error}`);
    }
  }

  /** Exchanges the state with all peers. Returns a warning for each node that failed. */
  async #exchange(): Promise<string[]> {
    const warnings: string[] = [];
    await mapConcurrent(this.options.peers(), EXCHANGES_AT_ONCE, async (peer) => {
      try {
        this.#core.onExchange(readExchange(await peer.exchange(JSON.stringify(this.#core.exchange))));
      } catch (error) {
        const effect = this.#destinations.length > 0 ? "cannot take over the sending" : "may have URLs";
        warnings.push(`${peer.name} ${effect}: ${toCellError(error).message}`);
      }
    });
    await this.#save();
    return warnings.sort();
  }

  /** Stores the state and only logs a failure, so that a full disk cannot block the message that reports it. */
  async #save(): Promise<void> {
    this.#changed.notify();
    await this.#file.write(this.#core.state).catch((error: unknown) => this.#warn(error));
  }

  #warn(error: unknown): void {
    if (!this.options.ended.aborted) this.#logOnce(`warn: notify: ${toCellError(error).message}`);
  }
}

function targetOf({ id, kind, url, error }: Destination): NotifyTarget {
  return { id, kind, domain: domainOf(url), error };
}
