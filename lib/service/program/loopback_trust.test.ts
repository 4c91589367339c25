import { expect, spyOn, test } from "bun:test";
import { MINUTE } from "../../base/mod.ts";
import { until } from "../../rpc/testing/test_service.ts";
import { LoopbackTrust } from "./loopback_trust.ts";
import { HOST } from "./program_port.ts";

const ADMITTED = "R\0\0\0\x08\0\0\0\0";
const ASKS_PASSWORD = "R\0\0\0\x08\0\0\0\x03";
const TOO_MANY = "E\0\0\0\x0c\0C53300\0";
const UNPROTECTED = "*2\r\n$14\r\nprotected-mode\r\n$2\r\nno\r\n";
const PROTECTED = "*2\r\n$14\r\nprotected-mode\r\n$3\r\nyes\r\n";
const BUSY = "-BUSY Redis is busy running a script\r\n";

/** A server that gives each client `answer` and hangs up. It stays silent while `answer` is undefined. */
class Server {
  questions = 0;
  scans = 0;
  readonly trust: LoopbackTrust;
  readonly #clock = spyOn(performance, "now");
  readonly #listener = Bun.listen({
    hostname: HOST,
    port: 0,
    socket: {
      data: (socket) => {
        this.questions++;
        if (this.answer !== undefined) socket.end(Buffer.from(this.answer, "latin1"));
      },
    },
  });

  constructor(public name: string, public answer: string | undefined) {
    const listenerNames = (): string[] => {
      this.scans++;
      return [this.name];
    };
    this.trust = new LoopbackTrust({ host: HOST, port: this.#listener.port, listenerNames });
  }

  /** Lets the last answer expire, and gives another from now on. */
  answerLater(answer: string | undefined): void {
    this.#clock.mockReturnValue(performance.now() + MINUTE);
    this.answer = answer;
  }

  /** The address of a visitor, or the code of its refusal. */
  visit(): Promise<string> {
    return this.trust.visitorAddress().then((address) => address ?? HOST, ({ code }) => code);
  }

  [Symbol.dispose](): void {
    this.#clock.mockRestore();
    this.#listener.stop(true);
  }
}

test("concurrent and later visitors share one question", async () => {
  using server = new Server("postgres", ADMITTED);
  expect(await Promise.all([server.visit(), server.visit()])).toEqual(["127.0.0.2", "127.0.0.2"]);
  expect(await server.visit()).toBe("127.0.0.2");
  expect(server).toMatchObject({ questions: 1, scans: 1 });
});

test.each([
  ["postgres", ASKS_PASSWORD, TOO_MANY, HOST],
  ["postgres", ADMITTED, TOO_MANY, "127.0.0.2"],
  ["redis-server", UNPROTECTED, BUSY, HOST],
  ["redis-server", PROTECTED, BUSY, "PERMISSION_DENIED"],
  ["redis-server", PROTECTED, "", "PERMISSION_DENIED"],
])("the answer of %s %j still counts after %j", async (name, first, later, outcome) => {
  using server = new Server(name, first);
  await server.visit();
  server.answerLater(later);
  expect(await server.visit()).toBe(outcome);
});

test.each([
  ["postgres", TOO_MANY, "127.0.0.2", ASKS_PASSWORD],
  ["redis-server", BUSY, "UNAVAILABLE", UNPROTECTED],
  ["redis-server", "-ERR max number of clients reached\r\n", "UNAVAILABLE", UNPROTECTED],
  ["redis-server", "", "UNAVAILABLE", UNPROTECTED],
])("%s that has only answered %j gets no local visitor, and is asked again", async (name, first, outcome, next) => {
  using server = new Server(name, first);
  expect(await server.visit()).toBe(outcome);
  server.answer = next;
  expect(await server.visit()).toBe(HOST);
});

test("an earlier program at the port does not answer for a PostgreSQL that starts", async () => {
  using server = new Server("installer", undefined);
  expect(await server.visit()).toBe(HOST);
  server.name = "postgres";
  server.answerLater(TOO_MANY);
  expect(await server.visit()).toBe("127.0.0.2");
});

test.each([
  ["postgres", ASKS_PASSWORD],
  ["redis-server", UNPROTECTED],
])("a question that %s leaves unanswered times out, and its last answer counts", async (name, first) => {
  using server = new Server(name, first);
  await server.visit();
  server.answerLater(undefined);
  const timeout = new AbortController();
  using _timeout = spyOn(AbortSignal, "timeout").mockReturnValue(timeout.signal);
  const visit = server.visit();
  await until(() => server.questions === 2);
  timeout.abort();
  expect(await visit).toBe(HOST);
});
