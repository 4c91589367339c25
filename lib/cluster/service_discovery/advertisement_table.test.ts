import { expect, test } from "bun:test";
import type { Advertisement } from "../../service/agent_api/mod.ts";
import { ADVERTISEMENTS_MAX, AdvertisementTable } from "./advertisement_table.ts";

const ad = (instance: string, quicPort = 1): Advertisement => ({
  service: "hello",
  instance,
  species: "0".repeat(16),
  release: null,
  quicPort,
  tlsPort: 0,
  isRestricted: false,
});

test("an instance is there from being added until it is taken back", () => {
  const heard: [string, number | undefined][] = [];
  const advertisements = new AdvertisementTable((instance, advertisement) =>
    heard.push([instance, advertisement?.quicPort])
  );
  const leave = advertisements.add(ad("hello@1", 7));
  expect(advertisements.of("hello@1")?.quicPort).toBe(7);
  leave();
  leave();
  expect(advertisements.all()).toEqual([]);
  expect(heard).toEqual([["hello@1", 7], ["hello@1", undefined]]);
});

test("what ends late does not take its successor away", () => {
  const advertisements = new AdvertisementTable(() => {});
  const leave = advertisements.add(ad("hello@1", 7));
  advertisements.add(ad("hello@1", 8));
  leave();
  expect(advertisements.of("hello@1")?.quicPort).toBe(8);
});

test("there is room for so many, and those that are there can say something new", () => {
  const advertisements = new AdvertisementTable(() => {});
  for (let number = 1; number <= ADVERTISEMENTS_MAX; number++) advertisements.add(ad(`hello@${number}`));
  expect(() => advertisements.add(ad("one-more"))).toThrow(`at most ${ADVERTISEMENTS_MAX}`);
  advertisements.add(ad("hello@1", 9));
  expect(advertisements.of("hello@1")?.quicPort).toBe(9);
});

test("an instance that others cannot be told of is not there either, and what was there stays", () => {
  const advertisements = new AdvertisementTable((_, advertisement) => {
    if (advertisement !== undefined && advertisement.quicPort > 65_535) throw new Error("no such port");
  });
  expect(() => advertisements.add(ad("hello@1", 70_000))).toThrow("no such port");
  expect(advertisements.all()).toEqual([]);
  advertisements.add(ad("hello@1", 7));
  expect(() => advertisements.add(ad("hello@1", 70_000))).toThrow("no such port");
  expect(advertisements.of("hello@1")?.quicPort).toBe(7);
});
