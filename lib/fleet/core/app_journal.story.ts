import { expect, test } from "bun:test";
import { sha256OfText } from "../sha256_of_text.ts";
import { AppJournal, type Signed } from "./mod.ts";
import { withHello } from "./testing/hello_service_fixture.ts";

/** One node writes, and the other one reads. */
function twoNodes() {
  const { world } = withHello({ nodes: 2 }, { keep: 1 });
  const ann = world.nodes[0]!;
  const [writer, reader] = world.nodes.map(({ core }) => new AppJournal(core, sha256OfText)) as [
    AppJournal,
    AppJournal,
  ];
  const publish = (records: Signed[]): void => {
    for (const record of records) ann.core.records.publish(record);
    world.settle();
  };
  const deploy = (word: string, keep: number, nowMs = 0): void => {
    publish(writer.begin("shop", 0, ["hello"], nowMs));
    ann.keep("hello", word, { keep });
    world.settle();
  };
  return { world, ann, writer, reader, publish, deploy };
}

test("a repeated deploy remembers the state before the first try, and a cancelled one leaves no trace", () => {
  const { writer, reader, publish, deploy } = twoNodes();
  deploy("v2", 2);
  deploy("v3", 2);
  publish(writer.finish("shop", ["hello"], 1000));
  const finished = { isPending: false, deploy: 1000, release: 1, sizing: { keep: 1 } };
  expect(reader.latest("hello")).toMatchObject(finished);
  deploy("v4", 2);
  expect(reader.latest("hello")).toMatchObject({ isPending: true, release: 3 });
  publish(writer.cancel("shop", ["hello"]));
  expect(reader.latest("hello")).toMatchObject(finished);
});

test("a failure goes back to the state before its own run, and a rollback to that before an interrupted run", () => {
  const { reader, deploy } = twoNodes();
  deploy("v2", 2);
  deploy("v3", 3);
  expect(reader.latest("hello")).toMatchObject({ isPending: true, release: 2, sizing: { keep: 2 } });
  expect(reader.members()).toMatchObject([{ isPending: true, releaseBefore: 1 }]);
});

test.each([
  ["a single deploy", ["fix"], 0, 3],
  ["a long time", [], Infinity, 2],
])("after %s, a deploy no longer continues an interrupted one", (_, fixes, nowMs, release) => {
  const { world, ann, writer, reader, publish, deploy } = twoNodes();
  deploy("v2", 1);
  for (const word of fixes) ann.keep("hello", word);
  world.settle();
  deploy("next", 1, nowMs);
  expect(reader.latest("hello")).toMatchObject({ isPending: true, release });
  publish(writer.finish("shop", ["hello"], 1000));
  expect(reader.latest("hello")).toMatchObject({ isPending: false, release });
});

test("any number of unfinished deploys keep the releases that a rollback brings back", () => {
  const { ann, writer, publish, deploy } = twoNodes();
  deploy("v2", 1);
  publish(writer.finish("shop", ["hello"], 1000));
  for (let number = 3; number <= 9; number++) deploy(`v${number}`, 1);
  expect(ann.core.plan("hello")!.releases.map(({ number }) => number)).toEqual(expect.arrayContaining([9, 8, 2]));
});

test("a deploy comes after the one before, whatever the clock says", () => {
  const { writer, reader, publish, deploy } = twoNodes();
  for (const nowMs of [1000, 5]) {
    deploy(`v${nowMs}`, 1);
    publish(writer.finish("shop", ["hello"], nowMs));
  }
  expect(reader.latest("hello")).toMatchObject({ deploy: 1001, sizing: undefined });
});

test("a name belongs to its application until the service is removed", () => {
  const { world, ann, writer, reader, publish } = twoNodes();
  publish(writer.finish("shop", ["hello"], 1000));
  expect(() => reader.begin("blog", 0, ["hello"], 0)).toThrow("hello belongs to the application shop");
  expect(() => reader.begin("blog", 0, ["hello"], 0)).toThrow("[app] prefix = true");
  ann.remove("hello");
  ann.keep("hello", "v2");
  world.settle();
  expect(reader.members()).toMatchObject([{ app: "shop", isKept: false }]);
  expect(reader.begin("blog", 0, ["hello"], 0)).toHaveLength(1);
});
