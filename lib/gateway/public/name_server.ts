import { isIPv4 } from "node:net";
import {
  ANY_HOSTS,
  errorCode,
  formatAddress,
  holdsWithin,
  LEAVE_ANSWERS_MS,
  MS,
  SECOND,
  toCellError,
} from "../../base/mod.ts";
import { type DnsListener, listenDns, type Question, RCODE, type Reply, ReplyRate } from "../../net/dns/mod.ts";
import { defaultSourceOf, machineAddresses } from "../../net/udp/mod.ts";
import type { PublicZone } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { type Gateway, lowPortProblem } from "../context/mod.ts";
import { answerInZone, type TextsOf } from "./delegated_zone.ts";

const DNS_PORT = 53;
/** A port that could not be opened is tried again this often. */
const RETRY_MS = 2 * SECOND;
/** The same while the gateway that this one replaces may still have the port. */
const TAKEOVER_RETRY_MS = 20 * MS;
const NO_ADDRESS = "this node has no public IP address. Add it to addresses under [network] in node.toml, and run " +
  "cell restart nucleus";

/** Answers at port 53 while a name is delegated. While no agent answers, the last name stays. */
export class NameServer {
  /** The listeners, by their address of this machine. */
  readonly #open = new Map<string, DnsListener>();
  readonly #rate = new ReplyRate();
  readonly #closing = new AbortController();
  #following: Promise<void> | undefined;
  #problem: string | null = null;
  #isLeaving = false;

  constructor(
    private readonly gateway: Pick<Gateway, "view" | "settings" | "listeners" | "log">,
    private readonly textsOf: TextsOf,
  ) {}

  get findings(): KnownFinding[] {
    if (this.#problem === null || this.gateway.listeners.hasPredecessor) return [];
    return [{ code: "listener-closed", subject: "public_dns", text: `the name server is off: ${this.#problem}` }];
  }

  /** Follows the agent's zone from now on. */
  start(): void {
    this.#following = this.#follow();
  }

  /** Takes this node out of the answers, and waits until resolvers have forgotten it. The other ports must stay open. */
  async leaveAnswers(): Promise<void> {
    const { feed } = this.gateway.view;
    this.#isLeaving = true;
    this.#report();
    const isOver = (): boolean => feed.agent === undefined || this.#zone?.isAwaited !== true;
    await holdsWithin(LEAVE_ANSWERS_MS + 1 * SECOND, isOver, { changed: feed.changed });
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#following;
    this.#closeExcept([]);
  }

  get #zone(): PublicZone | undefined {
    return this.gateway.view.feed.state.zone ?? undefined;
  }

  #answer(question: Question): Reply | Promise<Reply> {
    const zone = this.#zone;
    if (zone === undefined) return { rcode: RCODE.REFUSED };
    // Without its agent, the gateway would not learn of another node's death. A node that has left stays out.
    const isAlone = this.gateway.view.feed.agent === undefined && zone.addresses.includes(zone.ownAddresses[0]!);
    const addresses = isAlone ? zone.ownAddresses : zone.addresses;
    return answerInZone({ ...zone, addresses, textsOf: this.textsOf }, question);
  }

  async #follow(): Promise<void> {
    const { view: { feed: { changed } }, listeners, log } = this.gateway;
    let logged: string | undefined;
    for (const { signal } = this.#closing; !signal.aborted;) {
      const seen = changed.count;
      const retryMs = listeners.hasPredecessor ? TAKEOVER_RETRY_MS : RETRY_MS;
      this.#problem = await this.#listen();
      this.#report();
      const text = this.findings[0]?.text;
      if (text !== undefined && text !== logged && retryMs === RETRY_MS) log(`warn: ${logged = text}`);
      await changed.after(seen, signal, this.#problem === null ? undefined : retryMs);
    }
  }

  /** Opens and closes the listeners as the zone needs. Resolves to the reason why one stays closed, or to null. */
  async #listen(): Promise<string | null> {
    const zone = this.#zone;
    const hosts = await this.#localHosts(zone?.ownAddresses ?? []);
    this.#closeExcept(hosts);
    let problem = zone !== undefined && hosts.length === 0 ? NO_ADDRESS : null;
    for (const host of hosts.filter((one) => !this.#open.has(one))) {
      const at = formatAddress(host, DNS_PORT);
      try {
        const answer = (question: Question): Reply | Promise<Reply> => this.#answer(question);
        this.#open.set(host, await listenDns({ host, port: DNS_PORT }, answer, { rate: this.#rate }));
        this.gateway.log(`answering for ${zone!.name} at ${at}`);
      } catch (error) {
        const why = errorCode(error) === "EADDRINUSE" ? "another program has the port" : toCellError(error).message;
        problem ??= `listening at ${at}: ${lowPortProblem(DNS_PORT, error) ?? why}`;
      }
    }
    return problem;
  }

  /**
   * The addresses of this machine at which queries for its public addresses arrive. A wildcard would collide with
   * systemd-resolved, which has port 53 of 127.0.0.53, and with the name servers of container networks.
   */
  async #localHosts(publicAddresses: readonly string[]): Promise<string[]> {
    if (publicAddresses.length === 0) return [];
    const { host } = this.gateway.settings.publicHttps;
    if (!ANY_HOSTS.has(host)) return [host];
    const own = machineAddresses().map(({ address }) => address);
    const hosts = new Set<string | undefined>();
    for (const address of publicAddresses) {
      // A NAT translates the public address to the one from which this machine reaches the internet.
      hosts.add(own.includes(address) ? address : await defaultSourceOf(isIPv4(address) ? "IPv4" : "IPv6"));
    }
    return [...hosts].filter((one) => one !== undefined);
  }

  #closeExcept(hosts: readonly string[]): void {
    for (const [host, listener] of this.#open) {
      if (hosts.includes(host)) continue;
      listener.close();
      this.#open.delete(host);
    }
  }

  #report(): void {
    const { view, settings: { publicHttps } } = this.gateway;
    view.feed.reportNameServer(
      this.#zone && { listenHost: publicHttps.host, isLeaving: this.#isLeaving, problem: this.#problem },
    );
  }
}
