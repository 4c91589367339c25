import { expect, test } from "bun:test";
import { KeyedMutex } from "./keyed_mutex.ts";

test("work waits for the earlier work of its key, also if that fails, and not for another key", async () => {
  const mutex = new KeyedMutex();
  const first = Promise.withResolvers<void>();
  const ran: string[] = [];
  const failure = mutex.run("a", () => first.promise).catch((error: unknown) => error);
  void mutex.run("a", () => Promise.resolve(ran.push("a")));
  await mutex.run("b", () => Promise.resolve(ran.push("b")));
  expect(ran).toEqual(["b"]);
  first.reject("broken");
  await mutex.settled();
  expect(ran).toEqual(["b", "a"]);
  expect(await failure).toBe("broken");
});
