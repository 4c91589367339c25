import { expect, test } from "bun:test";
import { rejection } from "../../base/testing/mod.ts";
import { TestMembers } from "../testing/mod.ts";
import { WatchCount, WATCHES_MAX } from "./watch_stream.ts";

test("a watch goes on elsewhere when its member was removed and has joined again", async () => {
  await using members = await TestMembers.start(3);
  const client = await members.connect();
  for (let index = 0; index < 5; index++) await client.call("write", [{ key: "before", value: "x" }]);
  const clients = await Promise.all(Array.from({ length: 9 }, () => members.connect()));
  const watches = clients.map((each) => each.stream("watch", [{ key: "a", from_revision: 6 }]));
  const firsts = watches.map((watch) => watch.next().then(({ value }) => value, ({ code }) => `${code}`));
  const before = await members.untilVoters(3);
  const { member: removed } = before.find(({ role }) => role !== "leader")!;
  await client.call("remove_member", [{ member: removed }]);
  for (let after = before; after.some(({ member }) => member === removed);) after = await members.untilVoters(3);
  await client.call("write", [{ key: "a", value: "new" }]);
  for (const first of await Promise.all(firsts)) {
    if (typeof first === "string") expect(first).toBe("UNAVAILABLE");
    else expect(first).toMatchObject({ revision: 6, key: "a" });
  }
});

test("a watch on a member that is cut off from the others ends", async () => {
  await using members = await TestMembers.start(1);
  const client = await members.connect();
  await client.call("write", [{ key: "a", value: "first" }]);
  const watch = client.stream("watch", [{ key: "a", from_revision: 1 }]);
  expect((await watch.next()).value).toMatchObject({ revision: 1 });
  for (const number of [2, 3]) await members.start(number);
  await members.untilVoters(3);
  const next = rejection(watch.next());
  for (const number of [2, 3]) await members.stop(number);
  expect(await next).toMatchObject({ code: "UNAVAILABLE", message: expect.stringContaining("no majority") });
});

test("a caller has so many watches at once, and others have theirs", () => {
  const watches = new WatchCount();
  for (let index = 0; index < WATCHES_MAX; index++) watches.begin("shop");
  expect(() => watches.begin("shop")).toThrow(`shop has ${WATCHES_MAX} watches on this member`);
  watches.begin("another");
  watches.end("shop");
  watches.begin("shop");
});
