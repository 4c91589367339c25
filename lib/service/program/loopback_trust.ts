import { CellError, SECOND } from "../../base/mod.ts";
import { ownRefusal } from "../../rpc/mod.ts";
import { connectToPort, received, reset, send } from "../tcp/mod.ts";
import type { ProgramPort } from "./program_port.ts";

/** How long a server's answer counts. Its settings can be reloaded while it runs. */
const ANSWER_KEPT_MS = 10 * SECOND;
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
/** Redis answers this with NOAUTH if it has a password. */
const REDIS_QUESTION = "CONFIG GET protected-mode\r\n";
const REDIS_PROTECTED = "\r\nyes\r\n";

/** Which server admits 127.0.0.1 without a password; "none" for any other program. */
type Trusting = "postgres" | "redis" | "none";

/**
 * Keeps the visitors of a public port from passing as local clients of PostgreSQL or Redis. It asks the server first,
 * because another address for all visitors would lock them out of one that admits only 127.0.0.1, with a password.
 */
export class LoopbackTrust {
  #known: { readonly trusting: Trusting; readonly atMs: number } | undefined;

  constructor(private readonly port: ProgramPort) {}

  /**
   * The address from which a visitor has to connect; undefined for the usual one. Throws PERMISSION_DENIED for Redis in
   * protected mode, whose newer versions trust all of loopback, and like `connectToPort`.
   */
  async visitorAddress(signal: AbortSignal | undefined): Promise<string | undefined> {
    const trusting = await this.#trusting(signal);
    if (trusting !== "redis") return trusting === "postgres" ? UNTRUSTED_ADDRESS : undefined;
    const why = "Redis has no password, so it admits only clients of its own machine. Give it one with --requirepass";
    throw ownRefusal(new CellError("PERMISSION_DENIED", why));
  }

  async #trusting(signal: AbortSignal | undefined): Promise<Trusting> {
    const atMs = performance.now();
    if (this.#known !== undefined && atMs - this.#known.atMs < ANSWER_KEPT_MS) return this.#known.trusting;
    const names = this.port.listenerNames() ?? await this.#namesOnceOpen(signal);
    let trusting: Trusting = "none";
    if (names.some((name) => POSTGRES_NAME.test(name))) {
      const answer = await this.#answerTo(POSTGRES_LOGIN, signal);
      // A server that starts, or has too many clients, does not show its rules. It may admit the very next client.
      if (!answer.startsWith("R") && !answer.includes(POSTGRES_FORBIDDEN)) return "postgres";
      if (answer.startsWith(POSTGRES_ADMITTED)) trusting = "postgres";
    } else if (names.some((name) => REDIS_NAME.test(name))) {
      if ((await this.#answerTo(REDIS_QUESTION, signal)).includes(REDIS_PROTECTED)) trusting = "redis";
    }
    this.#known = { trusting, atMs };
    return trusting;
  }

  /** Throws while the port is closed. Otherwise a server that is about to listen would get a visitor unasked. */
  async #namesOnceOpen(signal: AbortSignal | undefined): Promise<string[]> {
    (await connectToPort(this.port.port, signal, this.port.host)).destroy();
    return this.port.listenerNames() ?? [];
  }

  /** The first bytes of the server's answer; empty if it hangs up, as one that expects TLS does. */
  async #answerTo(question: string, signal: AbortSignal | undefined): Promise<string> {
    const socket = await connectToPort(this.port.port, signal, this.port.host);
    const abort = (): void => reset(socket);
    signal?.addEventListener("abort", abort);
    const ask = async (): Promise<string> => {
      await send(socket, Buffer.from(question, "latin1"));
      for await (const bytes of received(socket)) return Buffer.from(bytes).toString("latin1");
      return "";
    };
    const answer = await ask().catch(() => "");
    signal?.removeEventListener("abort", abort);
    socket.destroy();
    // The silence of an aborted question must not be remembered as an answer.
    signal?.throwIfAborted();
    return answer;
  }
}
