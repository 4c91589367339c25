import { expect } from "bun:test";
import { randomBytes } from "node:crypto";
import { MIB } from "../../../base/mod.ts";
import type { Storage } from "../storage.ts";

/** The suite of every storage. It needs an empty one. */
export async function expectStorageContract(storage: Storage): Promise<void> {
  const listed = async (folder: string) => (await Array.fromAsync(storage.list(folder), ({ name }) => name)).sort();
  expect(await listed("a")).toEqual([]);
  expect(await storage.get("a/1/x")).toBeUndefined();
  const names = ["a/1/x", "a/1/y", "a/10/x", "a/2/deep/x", "a/z"];
  for (const name of [...names, "ab/x"]) await storage.put(name, Buffer.from(name));
  expect(await listed("a")).toEqual(names);
  expect(await listed("a/1")).toEqual(names.slice(0, 2));
  for await (const { storedAtMs } of storage.list("ab")) expect(storedAtMs).toBeGreaterThan(0);
  const large = randomBytes(2.5 * MIB);
  await storage.put("a/z", large);
  expect(large.equals((await storage.get("a/z"))!)).toBe(true);
  for (const name of ["a/1/x", "a/1/x", "none/x"]) await storage.remove(name);
  expect(await listed("a")).toEqual(names.slice(1));
}
