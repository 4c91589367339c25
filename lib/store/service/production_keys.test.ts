import { expect, test } from "bun:test";
import { TestMembers } from "../testing/mod.ts";

const STAGED = "cell-stage/x/a";

test("production's ranges, watches and deletes leave out the keys of stages", async () => {
  await using members = await TestMembers.start(1);
  const client = await members.connect();
  for (const key of [STAGED, "a", "cat", "cow", "z"]) await client.call("write", [{ key, value: "" }]);
  const cases: [request: object, keys: string[], count: number, hasMore: boolean][] = [
    [{ prefix: "" }, ["a", "cat", "cow", "z"], 4, false],
    [{ prefix: "c" }, ["cat", "cow"], 2, false],
    [{ prefix: "", limit: 1 }, ["a"], 4, true],
    [{ prefix: "", limit: 2 }, ["a", "cat"], 4, true],
    [{ prefix: "", after: "cow" }, ["z"], 4, false],
    [{ prefix: "", reverse: true, limit: 3 }, ["z", "cow", "cat"], 4, true],
    [{ prefix: "", reverse: true, after: "cat" }, ["a"], 4, false],
    [{ from: "b", to: "cell-stage/y" }, ["cat"], 1, false],
    [{ prefix: "cell-stage/" }, [STAGED], 1, false],
  ];
  for (const [request, keys, count, has_more] of cases) {
    const page = { items: keys.map((key) => ({ key })), count, has_more };
    expect(await client.call("range", [request])).toMatchObject(page);
    const then = [{ op: "range", ...request }, { op: "delete", key: "none" }];
    expect(await client.call("txn", [{ then }])).toMatchObject({ results: [page, { op: "delete", count: 0 }] });
  }
  const watch = client.stream("watch", [{ prefix: "", from_revision: 1 }]);
  expect((await watch.next()).value).toMatchObject({ key: "a" });
  await watch.return();
  expect(await client.call("delete", [{ from: "a" }])).toMatchObject({ count: 4 });
  expect(await client.call("read", [{ key: STAGED }])).toMatchObject({ key: STAGED });
});
