import { CellError, SECOND } from "../../base/mod.ts";
import { ownRefusal } from "../../rpc/mod.ts";
import { connectToPort, received, reset, send } from "../tcp/mod.ts";
import type { ProgramPort } from "./program_port.ts";

/** How long a server's answer counts. Its settings can be reloaded while it runs. */
const ANSWER_KEPT_MS = 10 * SECOND;
/** How long visitors wait for a server's answer. */
const PROBE_MS_MAX = 5 * SECOND;
/** On Linux this address is on loopback too, but the rules of PostgreSQL for 127.0.0.1/32 do not match it. */
const UNTRUSTED_ADDRESS = "127.0.0.2";

const POSTGRES_NAME = /^post(?:gres|master)$/;
/** A startup message of protocol 3.0 for the user `postgres`. */
const POSTGRES_LOGIN = "\0\0\0\x17\0\x03\0\0user\0postgres\0\0";
/** The message AuthenticationOk. As the first one, it means that the server has asked for no password. */
const POSTGRES_ADMITTED = "R\0\0\0\x08\0\0\0\0";
/** The error of a login that `pg_hba.conf` does not allow. */
const POSTGRES_FORBIDDEN = "\0C28000\0";

const REDIS_NAME = /^(?:redis|valkey)-server$/;
const REDIS_QUESTION = "CONFIG GET protected-mode\r\n";
/** Redis has a password, or its protected mode is off. */
const REDIS_UNTRUSTING = /^-NOAUTH|\r\nno\r\n/;
/** Redis has asked for no password, and its protected mode is on, or hidden and thus presumably on, as by default. */
const REDIS_TRUSTING = /^-NOPERM|^\+PONG|\r\nyes\r\n/;
/** Redis says this of a renamed command before it asks for a password. */
const REDIS_UNKNOWN = "-ERR unknown command";

/** A ClientHello without content. A TLS server answers it with an alert. */
const TLS_HELLO = "\x16\x03\x01\0\x04\x01\0\0\0";
const TLS_ALERT = "\x15\x03";

/** The program at a port, and whether it admits 127.0.0.1 without a password; undefined if it has not shown that. */
interface Finding {
  readonly server: "postgres" | "redis" | "other";
  readonly isTrusting: boolean | undefined;
}

/** Sends a question on a new connection, and returns the first bytes of the answer; empty if there is none. */
type Ask = (question: string) => Promise<string>;

/**
 * Keeps the visitors of a public port from passing as local clients of PostgreSQL or Redis. It asks the server first,
 * because another address for all visitors would lock them out of one that admits only 127.0.0.1, with a password.
 */
export class LoopbackTrust {
  /** The last conclusive finding. */
  #known: Finding | undefined;
  #expiresAtMs = -Infinity;
  /** Concurrent visitors share one probe, or the probes would use up the server's connections. */
  #pending: Promise<Finding> | undefined;

  constructor(private readonly port: Pick<ProgramPort, "host" | "port" | "listenerNames">) {}

  /**
   * The address from which a visitor has to connect; undefined for the usual one. Throws PERMISSION_DENIED for Redis in
   * protected mode, whose newer versions trust all of loopback, UNAVAILABLE for one that has never shown its mode, and
   * like `connectToPort`.
   */
  async visitorAddress(): Promise<string | undefined> {
    const { server, isTrusting } = await this.#finding();
    if (isTrusting === false) return undefined;
    // A server that has not shown its rules may admit the very next client.
    if (server === "postgres") return UNTRUSTED_ADDRESS;
    if (isTrusting === undefined) {
      throw ownRefusal(
        new CellError("UNAVAILABLE", "Redis has not said whether it has a password", { retryable: true }),
      );
    }
    const why = "Redis has no password, so it admits only clients of its own machine. Give it one with --requirepass";
    throw ownRefusal(new CellError("PERMISSION_DENIED", why));
  }

  async #finding(): Promise<Finding> {
    if (this.#known !== undefined && performance.now() < this.#expiresAtMs) return this.#known;
    this.#pending ??= this.#renew().finally(() => this.#pending = undefined);
    return await this.#pending;
  }

  async #renew(): Promise<Finding> {
    const found = await this.#probe(AbortSignal.timeout(PROBE_MS_MAX));
    // A server that starts, is busy or has too many clients does not show its rules.
    if (found.isTrusting === undefined) return this.#known?.server === found.server ? this.#known : found;
    this.#known = found;
    this.#expiresAtMs = performance.now() + ANSWER_KEPT_MS;
    return found;
  }

  async #probe(signal: AbortSignal): Promise<Finding> {
    const names = this.port.listenerNames() ?? await this.#namesOnceOpen(signal);
    const ask: Ask = (question) => this.#answerTo(question, signal);
    if (names.some((name) => POSTGRES_NAME.test(name))) {
      return { server: "postgres", isTrusting: await postgresTrusts(ask) };
    }
    if (names.some((name) => REDIS_NAME.test(name))) return { server: "redis", isTrusting: await redisTrusts(ask) };
    return { server: "other", isTrusting: false };
  }

  /** Throws while the port is closed. Otherwise a server that is about to listen would get a visitor unasked. */
  async #namesOnceOpen(signal: AbortSignal): Promise<string[]> {
    (await connectToPort(this.port.port, signal, this.port.host)).destroy();
    return this.port.listenerNames() ?? [];
  }

  async #answerTo(question: string, signal: AbortSignal): Promise<string> {
    if (signal.aborted) return "";
    const socket = await connectToPort(this.port.port, signal, this.port.host);
    const abort = (): void => reset(socket);
    signal.addEventListener("abort", abort);
    const ask = async (): Promise<string> => {
      await send(socket, Buffer.from(question, "latin1"));
      for await (const bytes of received(socket)) return Buffer.from(bytes).toString("latin1");
      return "";
    };
    const answer = await ask().catch(() => "");
    signal.removeEventListener("abort", abort);
    socket.destroy();
    return answer;
  }
}

async function postgresTrusts(ask: Ask): Promise<boolean | undefined> {
  const answer = await ask(POSTGRES_LOGIN);
  if (answer.startsWith(POSTGRES_ADMITTED)) return true;
  return answer.startsWith("R") || answer.includes(POSTGRES_FORBIDDEN) ? false : undefined;
}

async function redisTrusts(ask: Ask): Promise<boolean | undefined> {
  let answer = await ask(REDIS_QUESTION);
  if (answer.startsWith(REDIS_UNKNOWN)) answer = await ask("PING\r\n");
  // A Redis that expects TLS hangs up, but so may one that has too many clients.
  else if (answer === "") answer = await ask(TLS_HELLO);
  if (REDIS_TRUSTING.test(answer)) return true;
  return REDIS_UNTRUSTING.test(answer) || answer.startsWith(TLS_ALERT) ? false : undefined;
}
