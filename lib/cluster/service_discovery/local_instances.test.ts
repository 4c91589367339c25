import { Notifier, SECOND } from "../../base/mod.ts";
import { expect, test } from "bun:test";
import { utimesSync } from "node:fs";
import { eachInHome, eachOnSteadyClock } from "../../base/testing/mod.ts";
import { type NameOwner, runDirectory } from "../../host/home/mod.ts";
import { DEFAULT_CONDITION, type LocalFacts, LocalInstanceCache, localInstances } from "./local_instances.ts";
import { AdvertisementTable } from "./advertisement_table.ts";

const who = { name: "one", id: "a".repeat(32), region: "r", zone: "z" };
const owner = (service: string, instance: string) => ({ service, instance, socket: `/run/${instance}` }) as NameOwner;

eachInHome(() => {});
const steady = eachOnSteadyClock();

test("many who ask at once share one scan, and nobody sees what was before the last change", () => {
  const notifier = new Notifier();
  let scans = 0;
  const node = { conditions: () => new Map([[`hello@${++scans}`, DEFAULT_CONDITION]]) };
  const cache = new LocalInstanceCache(node, notifier);
  const seen = ({ conditions }: LocalFacts) => [...conditions.keys()];
  for (let asked = 0; asked < 100; asked++) cache.recent();
  expect(scans).toBe(1);
  expect(seen(cache.recent())).toEqual(["hello@1"]);
  notifier.notify();
  expect(seen(cache.recent())).toEqual(["hello@2"]);
  expect(seen(cache.now())).toEqual(["hello@3"]);
});

test("the instances are counted again only after a change, or after ten seconds", () => {
  const notifier = new Notifier();
  let scans = 0;
  const cache = new LocalInstanceCache({ conditions: () => (scans++, new Map()) }, notifier);
  const run = runDirectory();
  function scansOfTwoCounts(): number {
    scans = 0;
    expect([cache.count(), cache.count()]).toEqual([0, 0]);
    return scans;
  }
  utimesSync(run, 1, 1);
  expect([scansOfTwoCounts(), scansOfTwoCounts()]).toEqual([1, 0]);
  notifier.notify();
  expect(scansOfTwoCounts()).toBe(1);
  utimesSync(run, 2, 2);
  expect(scansOfTwoCounts()).toBe(1);
  steady.nowMs += 10 * SECOND;
  expect(scansOfTwoCounts()).toBe(1);
});

test("an instance is said to listen where it does: at the address of the settings, not always at 127.0.0.1", () => {
  const advertisements = new AdvertisementTable(() => {});
  advertisements.add({
    service: "hello",
    instance: "hello@1",
    species: "0".repeat(16),
    release: null,
    quicPort: 7,
    tlsPort: 8,
    isRestricted: false,
  });
  const facts = { running: [owner("hello", "hello@1"), owner("other", "other")], conditions: new Map() };
  const endpointsAt = (instanceHost: string) =>
    localInstances(who, facts, { advertisements, instanceHost }, "hello").flatMap(({ endpoints }) => endpoints);
  expect(endpointsAt("10.0.0.5")).toEqual(["uds:/run/hello@1", "quic:10.0.0.5:7", "tls:10.0.0.5:8"]);
  expect(endpointsAt("::1")).toEqual(["uds:/run/hello@1", "quic:[::1]:7", "tls:[::1]:8"]);
  expect(localInstances(who, facts, undefined).map(({ endpoints }) => endpoints)).toEqual([
    ["uds:/run/hello@1"],
    ["uds:/run/other"],
  ]);
});
