import { expect, test } from "bun:test";
import { listenFailureOf } from "./listen_failure.ts";

/** An error as the runtime makes it. */
const error = (code: string, syscall: string, cause?: unknown): Error =>
  Object.assign(new Error(`${syscall} ${code}`, { cause }), { code, syscall });

test.each([
  ["a port that another process has", error("EADDRINUSE", "listen"), "EADDRINUSE"],
  ["a UDP port that another process has", error("EADDRINUSE", "bind"), "EADDRINUSE"],
  ["a port that only root may have", error("EACCES", "listen"), "EACCES"],
  ["an address of another machine", error("EADDRNOTAVAIL", "listen"), "EADDRNOTAVAIL"],
  ["one that is wrapped", new Error("no metrics", { cause: error("EADDRINUSE", "listen") }), "EADDRINUSE"],
  ["a file that this user may not read", error("EACCES", "open"), undefined],
  ["a connection from an address of another machine", error("EADDRNOTAVAIL", "connect"), undefined],
  ["a server that refuses", error("ECONNREFUSED", "connect"), undefined],
  ["no error", "EADDRINUSE", undefined],
])("%s", (_what, thrown, code) => {
  expect(listenFailureOf(thrown)).toBe(code);
});

test("an error that is its own cause, or cannot be looked at, is no failure to listen", () => {
  const loop = new Error("again");
  loop.cause = loop;
  expect(listenFailureOf(loop)).toBeUndefined();
  const get = (): never => {
    throw new Error("no cause");
  };
  expect(listenFailureOf(Object.defineProperty(new Error(), "cause", { get }))).toBeUndefined();
});
