import { expect, test } from "bun:test";
import { finishSchema } from "../../schema/mod.ts";
import * as t from "../../schema/testing/type_builders.ts";
import { generateClient } from "../generate_client.ts";
import { go } from "./mod.ts";

const service = (name: string) =>
  finishSchema({
    name,
    methods: { close: t.method([], t.string), findUrl: t.method([], t.object({ userId: t.string, 名前: t.string })) },
    types: {},
  });

test("the package has the service's name, in a form that a program can import", () => {
  const packageOf = (name: string) => /^package (.*)$/m.exec(generateClient(service(name), go).text)![1];
  expect(["my-service", "main", "type"].map(packageOf)).toEqual(["myservice", "main_", "type_"]);
});

test.each(["a.b", "func", "_", "", "a\nimport"])("%j is refused as the name of a package", (name) => {
  expect(() => generateClient(service("a"), go, name)).toThrow("expected the name of a Go package");
});

test("names are exported, with Go's initialisms", () => {
  const { text } = generateClient(service("my-api"), go);
  expect(text).toContain("func (c *MyApiClient) Close_(ctx context.Context) (string, error) {");
  expect(text).toContain("type FindURLResult struct {\n\tUserID string\n\tX名前    string\n}");
});

test("a file that go build leaves out has a problem", () => {
  const bad = ["ab_test.go", "push_ios.go", "robot_arm.gen.go", "_a.go", ".a.go", "a.txt"];
  const good = ["test.go", "ios.go", "ios_push.go", "my_service.go"];
  expect([...bad, ...good].filter((name) => go.fileNameProblem!(name))).toEqual(bad);
});

test("encoding/json is told to leave out an absent Maybe", () => {
  const maybe = t.union(t.string, t.nothing);
  const result = t.object({ "a?": maybe, "b?": t.unknown, "c": t.string });
  const { text } = generateClient(finishSchema({ name: "a", methods: { get: t.method([], result) }, types: {} }), go);
  expect(text).toContain('\tA Maybe[string] `json:",omitzero"`\n\tB Maybe[any]    `json:",omitzero"`\n\tC string\n');
});
