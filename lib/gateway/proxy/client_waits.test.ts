import { expect, test } from "bun:test";
import { ClientWaits, REQUEST_BYTES, WAITING_BYTES_MAX } from "./client_waits.ts";

const HALF = WAITING_BYTES_MAX / 2 - REQUEST_BYTES;

test("beyond the bound the longest wait ends, and a finished wait takes no room", async () => {
  const waits = new ClientWaits();
  const longest = waits.during(new Promise(() => {}), HALF);
  expect(await waits.during(Promise.resolve("body"), HALF)).toBe("body");
  await expect(waits.during(Promise.reject(new Error("left")), HALF)).rejects.toThrow("left");
  const later = waits.during(new Promise(() => {}), HALF);
  expect(Bun.peek.status(longest)).toBe("pending");
  void waits.during(new Promise(() => {}), 0);
  expect(await longest).toBeUndefined();
  expect(Bun.peek.status(later)).toBe("pending");
});

test("the client that holds the most makes room, though another has waited longer", () => {
  const waits = new ClientWaits();
  const ended: number[] = [];
  for (const [index, client] of ["slow", "greedy", "greedy", "greedy", "new"].entries()) {
    waits.add(() => ended.push(index), WAITING_BYTES_MAX / 4 - REQUEST_BYTES, client);
  }
  expect(ended).toEqual([1]);
});
