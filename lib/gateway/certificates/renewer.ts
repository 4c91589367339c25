import { backoffMs, CellError, HOUR, isWildcard, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import { AcmeError, type CertificateAuthority, newPrivateKey, type Orders, type RenewalInfo } from "../acme/mod.ts";
import { type Certificate, readCertificate, timeText } from "./certificate.ts";
import { challengeAdvice, challengeName, challengeValue, isChallengeValue } from "./dns_challenge.ts";
import { failureText } from "./failure_text.ts";
import type { RecordExchange } from "./record_exchange.ts";
import type { RecordStore } from "./record_store.ts";
import type { Attempt, OpenOrder, RecordKind, RecordValues } from "./records.ts";
import { afterFailure, currentAttempt, limitEndMs, orderTimeMs, scaledMs } from "./schedule.ts";

/**
 * How long a node delays a due certificate order for each public node ranked before it by id, so that normally only the
 * first node orders. An order takes a few seconds.
 */
const TURN_MS = 15 * SECOND;
/**
 * The bounds of the interval at which the certificate authority is asked for renewal information. Within them, its
 * `Retry-After` sets the interval.
 */
const INFO_MS_MIN = 1 * MINUTE;
const INFO_MS_MAX = 6 * HOUR;
/**
 * The maximum backoff while the authority is unreachable. Such failures count against no rate limit, so they are not
 * stored.
 */
const OUTAGE_MS_MAX = 10 * MINUTE;
/** An order that is still unfinished after this long is replaced. */
const ORDER_MS_MAX = 24 * HOUR;
/** After so many failures, which take 40 minutes, a renewal counts as stuck. */
const STUCK_FAILURES = 5;

/** The dependencies of a `Renewer`. */
export interface RenewerOptions {
  readonly authority: CertificateAuthority;
  readonly authorityUrl: string;
  readonly store: RecordStore;
  readonly exchange: Pick<RecordExchange, "run" | "peers">;
  nodeId(): string;
  /** The name that is delegated to the public nodes. Without one, they cannot answer a DNS challenge. */
  delegatedName(): string | undefined;
  /** See `lookUpTexts`. */
  lookUpTexts(name: string): Promise<readonly string[]>;
  /** The ids of the nodes that were removed from the cluster. */
  removedNodes(): readonly string[];
  /** Returns the time by the certificate authority's clock if that is known, and otherwise by this machine's. */
  nowMs(): number;
  steadyMs(): number;
  log(line: string): void;
}

/** Gets and renews the certificate of one host. Its own fields are only timers and caches; the progress is in the records. */
export class Renewer {
  #info: { serial: string; value: RenewalInfo | undefined; askAtMs: number } | undefined;
  /**
   * The last seen state of the host's records, and the monotonic time since which an order has been due without any
   * node changing them.
   */
  #waiting = { state: "", sinceMs: 0 };
  #outage: { replaces: string; count: number; error: string; untilMs: number } | undefined;

  constructor(private readonly host: string, private readonly options: RenewerOptions) {}

  get certificate(): Certificate | undefined {
    return this.#record("issued")?.value;
  }

  /** When the next order is due, by the authority's clock. */
  get orderAtMs(): number {
    const { certificate } = this;
    const info = this.#info?.serial === certificate?.serial ? this.#info?.value : undefined;
    return orderTimeMs(this.#attempt, certificate, info);
  }

  /**
   * The error of the last certificate order. An unreachable certificate authority is reported only from the second
   * failed try on.
   */
  get error(): string | undefined {
    const { replaces, error } = this.#attempt;
    return this.#outage?.replaces === replaces && this.#outage.count > 1 ? this.#outage.error : error || undefined;
  }

  /** Whether the first order has failed, or a renewal has failed again and again. */
  get isStuck(): boolean {
    return this.#attempt.failures >= (this.certificate === undefined ? 1 : STUCK_FAILURES);
  }

  /** Whether `work` has something to do. To be called every few seconds. */
  hasWork(): boolean {
    return this.#isOwnTurn() || this.#needsInfo();
  }

  /** Asks for renewal information, and orders if that is due. Never throws. */
  async work(): Promise<void> {
    if (this.#needsInfo()) await this.#askInfo(this.certificate!);
    if (!this.#isOwnTurn()) return;
    await this.options.exchange.run();
    if (!this.#isOwnTurn()) return;
    const attempt = this.#attempt;
    await this.#order(attempt).catch((error: unknown) => this.#onOutage(attempt, error));
    await this.#withdrawText();
  }

  /** Makes an order due now, unless one has failed in the last `recentMs`. Throws RESOURCE_EXHAUSTED while a limit of the authority is reached. */
  async force(recentMs?: number): Promise<void> {
    const attempt = this.#attempt;
    if (recentMs !== undefined && attempt.failedAtMs.some((atMs) => atMs > this.options.nowMs() - recentMs)) return;
    if (limitEndMs(attempt) > this.options.nowMs()) {
      const until = timeText(limitEndMs(attempt) + MINUTE);
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `renewing ${this.host}: a limit of the authority allows no order before ${until}`,
      );
    }
    this.#outage = undefined;
    // A deploy's retry of a first order is not forced, so that it does not skip the probe of `#choosesDns`.
    const isForced = recentMs === undefined || this.certificate !== undefined;
    await this.#share("attempt", { ...attempt, isForced, retryAtMs: 0, error: "" });
  }

  get #attempt(): Attempt {
    return currentAttempt(this.#record("attempt")?.value, this.certificate);
  }

  #isOwnTurn(): boolean {
    const { exchange: { peers }, nodeId, nowMs, steadyMs } = this.options;
    const isDue = nowMs() >= this.orderAtMs;
    const state = `${isDue} ${this.#record("issued")?.version} ${this.#record("attempt")?.version}`;
    if (state !== this.#waiting.state) this.#waiting = { state, sinceMs: steadyMs() };
    if (!isDue || steadyMs() < (this.#outage?.untilMs ?? 0)) return false;
    const orderer = this.#attempt.order?.node;
    const nodesBefore = orderer === nodeId() ? 0 : peers.filter((id) => id === orderer || id < nodeId()).length;
    return steadyMs() - this.#waiting.sinceMs >= nodesBefore * TURN_MS;
  }

  #needsInfo(): boolean {
    const serial = this.certificate?.serial;
    return serial !== undefined && (this.#info?.serial !== serial || this.options.steadyMs() >= this.#info.askAtMs);
  }

  async #askInfo(certificate: Certificate): Promise<void> {
    const { authority, steadyMs } = this.options;
    const { serial, chain } = certificate;
    let value = this.#info?.serial === serial ? this.#info.value : undefined;
    let waitMs: number;
    try {
      value = await authority.renewalInfo(chain);
      waitMs = value?.retryAfterMs ?? INFO_MS_MAX;
    } catch (error) {
      // Do not report this error: a renewal works without renewal information, and reports its own failures.
      waitMs = error instanceof AcmeError ? error.retryAfterMs ?? HOUR : OUTAGE_MS_MAX;
    }
    const askAtMs = steadyMs() + scaledMs(Math.min(Math.max(waitMs, INFO_MS_MIN), INFO_MS_MAX), certificate);
    this.#info = { serial, value, askAtMs };
  }

  /** Runs one order. Stores a failure that counts against the authority's limits, and throws any other. */
  async #order(attempt: Attempt): Promise<void> {
    const { host, options: { authorityUrl, nowMs, log } } = this;
    const resumed = attempt.order !== null && nowMs() - attempt.order.createdAtMs < ORDER_MS_MAX
      ? attempt.order
      : undefined;
    const zone = this.options.delegatedName();
    let orders: Orders | undefined;
    let isByDns = resumed?.isByDns === true;
    try {
      const accountKey = resumed?.accountKey ?? await this.#accountKey();
      orders = await this.options.authority.signIn(accountKey);
      // Check again that the order is due, because the authority's response may have corrected a wrong clock.
      if (!this.#isOwnTurn() || (resumed === undefined && !await this.#claim())) return void (this.#outage = undefined);
      if (resumed === undefined && zone !== undefined) {
        isByDns = await this.#choosesDns(attempt, accountKey);
        if (!isByDns && isWildcard(host)) return await this.#postpone(challengeAdvice(host, zone));
      }
      const order = resumed ?? { ...await this.#create(orders, accountKey), isByDns };
      const certificate = await this.#complete(orders, attempt, order);
      await this.#share("issued", certificate);
      log(`${host} has a new certificate until ${timeText(certificate.notAfterMs)}`);
    } catch (error) {
      if (this.#attempt.replaces !== attempt.replaces) return;
      if (!(error instanceof AcmeError)) throw error;
      const text = failureText(error, host, authorityUrl, isByDns ? zone : undefined);
      const waitMs = error.retryAfterMs || (error.isRateLimit ? HOUR : 0);
      const isAccountClosed = orders === undefined && error.type === "unauthorized";
      if (error.isTemporary && waitMs > 0) {
        await this.#share("attempt", { ...this.#attempt, blockedUntilMs: nowMs() + waitMs, error: text });
      } else if (!error.isTemporary && (orders !== undefined || isAccountClosed)) {
        if (isAccountClosed) await this.#accountKey("new");
        await this.#share("attempt", afterFailure(this.#attempt, this.certificate, text, nowMs()));
      } else throw error;
      log(`warn: ordering a certificate for ${host}: ${text}`);
    }
    this.#outage = undefined;
  }

  /**
   * Claims the certificate order for this node by rewriting the shared attempt record. Returns false if another node's
   * write won. This picks one node when all retry at once after an outage.
   */
  async #claim(): Promise<boolean> {
    const shared = this.#share("attempt", this.#attempt);
    const version = this.#record("attempt")?.version;
    await shared;
    return this.#record("attempt")?.version === version;
  }

  /** Whether a new order is to use the DNS challenge. */
  async #choosesDns({ error, failures, isForced }: Attempt, accountKey: string): Promise<boolean> {
    // Every second try is by HTTP, in case the authority cannot reach the name servers that this node reaches.
    if (!isWildcard(this.host)) return failures % 2 === 0 && await this.#findsProbe(accountKey);
    // This node's resolver may see another DNS than the authority, or remember that the CNAME was missing. So it has no
    // say in the first try of a renewal, or of an order that a user has asked for.
    const isTrusted = error === "" && (isForced || this.certificate !== undefined);
    return isTrusted || await this.#findsProbe(accountKey);
  }

  /** Publishes a TXT value, and looks for it as the authority would. A failure here counts against no limit. */
  async #findsProbe(accountKey: string): Promise<boolean> {
    const { nodeId, lookUpTexts } = this.options;
    const probe = challengeValue(`probe.${accountKey}`);
    await this.#share("challenge", probe, nodeId());
    return await lookUpTexts(challengeName(this.host)).then((texts) => texts.includes(probe), () => false);
  }

  /** Stores a failure that the authority has not seen, and so does not count. */
  async #postpone(text: string): Promise<void> {
    const attempt = this.#attempt;
    const { failedAtMs } = attempt;
    this.#outage = undefined;
    await this.#share("attempt", {
      ...afterFailure(attempt, this.certificate, text, this.options.nowMs()),
      failedAtMs,
    });
  }

  /** Takes this node's TXT value out of the answers, unless the order is still open. */
  async #withdrawText(): Promise<void> {
    const { store, nodeId } = this.options;
    const isText = isChallengeValue(store.get("challenge", this.host, nodeId())?.value ?? "");
    if (isText && this.#attempt.order === null) await this.#share("challenge", "", nodeId());
  }

  async #create(orders: Orders, accountKey: string): Promise<Omit<OpenOrder, "node">> {
    const key = await newPrivateKey();
    const url = await orders.create(this.host, this.certificate?.chain);
    return { url, key, accountKey, createdAtMs: this.options.nowMs() };
  }

  async #complete(orders: Orders, attempt: Attempt, order: Omit<OpenOrder, "node">): Promise<Certificate> {
    const node = this.options.nodeId();
    await this.#share("attempt", { ...attempt, order: { ...order, node } });
    const chain = await orders.complete(
      this.host,
      order,
      (answer) => this.#share("challenge", order.isByDns ? challengeValue(answer) : answer, node),
    );
    try {
      const certificate = readCertificate(this.host, { chain, key: order.key });
      if (certificate.notAfterMs > this.options.nowMs() && certificate.serial !== attempt.replaces) return certificate;
      throw new Error("it has sent an old certificate");
    } catch (error) {
      throw new AcmeError({ detail: toCellError(error).message }, "invalid");
    }
  }

  /**
   * Returns the account key. It is replaced after a node was removed, since that node could otherwise use the account's
   * later authorizations.
   */
  async #accountKey(wish?: "new"): Promise<string> {
    const { store, authorityUrl, nowMs } = this.options;
    // Generate the key before it is known to be needed, so that no `await` comes between reading and writing the
    // account record.
    const key = await newPrivateKey();
    const removedNodes = this.options.removedNodes();
    const account = store.get("account", "", authorityUrl)?.value;
    if (wish !== "new" && account && removedNodes.every((id) => account.removedNodes.includes(id))) return account.key;
    await store.put("account", "", authorityUrl, { key, removedNodes }, nowMs());
    return key;
  }

  #onOutage({ replaces }: Attempt, cause: unknown): void {
    const { authorityUrl, steadyMs, log } = this.options;
    const count = this.#outage?.replaces === replaces ? this.#outage.count + 1 : 1;
    const error = failureText(cause, this.host, authorityUrl);
    if (count === 2) log(`warn: ordering a certificate for ${this.host}: ${error}`);
    const untilMs = steadyMs() + backoffMs(count, SECOND / 2, scaledMs(OUTAGE_MS_MAX, this.certificate));
    this.#outage = { replaces, count, error, untilMs };
  }

  #record<Kind extends RecordKind>(kind: Kind) {
    return this.options.store.get(kind, this.host, this.#scopeOf(kind));
  }

  /**
   * A node without the DNS challenge also tries to renew a wildcard, and always fails. Its backoff would keep this node
   * from ordering if both used one record.
   */
  #scopeOf(kind: RecordKind): string {
    return `${this.options.authorityUrl}${kind === "attempt" && isWildcard(this.host) ? "#dns-01" : ""}`;
  }

  async #share<Kind extends RecordKind>(
    kind: Kind,
    value: RecordValues[Kind],
    scope = this.#scopeOf(kind),
  ): Promise<void> {
    const { store, exchange, nowMs } = this.options;
    await store.put(kind, this.host, scope, value, nowMs());
    await exchange.run();
  }
}
