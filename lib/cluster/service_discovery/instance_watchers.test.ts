import { expect, spyOn, test } from "bun:test";
import type { CatalogInstance } from "../../service/agent_api/mod.ts";
import { ChangeNotifier } from "./change_notifier.ts";
import { InstanceWatchers, WATCHERS_MAX } from "./instance_watchers.ts";

function instance(name: string, load = 0): CatalogInstance {
  return { service: "hello", instance: name, load } as CatalogInstance;
}

/** Services whose instances a test sets; `refreshes` counts how often they were read. */
function world() {
  const state = { instances: [] as CatalogInstance[], refreshes: 0 };
  const changes = new ChangeNotifier();
  const watchers = new InstanceWatchers(changes, () => {
    state.refreshes++;
    return Promise.resolve([...state.instances]);
  });
  const set = (...instances: CatalogInstance[]) => {
    state.instances = instances;
    changes.notify("hello");
  };
  return { state, changes, watchers, set };
}

test("who watches hears what there is and what becomes of it", async () => {
  const { watchers, set } = world();
  const abort = new AbortController();
  const stream = watchers.watch("hello", abort.signal);
  expect((await stream.next()).value).toEqual([]);
  const next = stream.next();
  set(instance("hello@1"));
  expect((await next).value).toEqual([instance("hello@1")]);
  abort.abort();
  expect((await stream.next()).done).toBe(true);
  expect(watchers.count).toBe(0);
});

test("a thousand watchers of one service refresh once at a change, and none at one of another service", async () => {
  const { watchers, set, state, changes } = world();
  const abort = new AbortController();
  const streams = Array.from({ length: 1000 }, () => watchers.watch("hello", abort.signal));
  await Promise.all(streams.map((stream) => stream.next()));
  expect(state.refreshes).toBe(1);
  changes.notify("other");
  const all = Promise.all(streams.map((stream) => stream.next()));
  set(instance("hello@1"));
  const heard = await all;
  expect(new Set(heard.map(({ value }) => value))).toEqual(new Set([[instance("hello@1")]]));
  expect(state.refreshes).toBe(2);
  abort.abort();
  await Promise.all(streams.map((stream) => stream.return()));
});

test("what changes a hundred times in a moment is looked at twice, and the last is what is heard", async () => {
  // A pause of the machine would make the moment last.
  using _clock = spyOn(performance, "now").mockReturnValue(performance.now());
  const { watchers, set, state } = world();
  const abort = new AbortController();
  const stream = watchers.watch("hello", abort.signal);
  await stream.next();
  const next = stream.next();
  for (let load = 1; load <= 100; load++) {
    set(instance("hello@1", load));
    await Promise.resolve();
  }
  expect((await next).value).toEqual([instance("hello@1", 100)]);
  expect(state.refreshes).toBe(2);
  abort.abort();
  await stream.return();
});

test("no more follow than the bound, and who ends makes room", async () => {
  const { watchers } = world();
  const abort = new AbortController();
  const streams = Array.from({ length: WATCHERS_MAX }, () => watchers.watch("hello", abort.signal));
  await Promise.all(streams.map((stream) => stream.next()));
  await expect(watchers.watch("hello", abort.signal).next()).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  await streams[0]!.return();
  expect((await watchers.watch("hello", abort.signal).next()).done).toBe(false);
  abort.abort();
});

test("a watcher goes on after a refresh that failed", async () => {
  const changes = new ChangeNotifier();
  let refreshes = 0;
  const watchers = new InstanceWatchers(
    changes,
    () => refreshes++ === 0 ? Promise.reject(new Error("no run directory")) : Promise.resolve([]),
  );
  const { signal } = new AbortController();
  await expect(watchers.watch("hello", signal).next()).rejects.toThrow("no run directory");
  expect((await watchers.watch("hello", signal).next()).value).toEqual([]);
});
