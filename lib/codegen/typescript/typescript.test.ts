import { expect, test } from "bun:test";
import type { SchemaDraft } from "../../schema/document/fingerprint.ts";
import { finishSchema } from "../../schema/mod.ts";
import * as t from "../../schema/testing/type_builders.ts";
import { generateClient } from "../generate_client.ts";
import { typescript } from "./mod.ts";

const echo = t.method([t.string], t.string);

function generated(methods: SchemaDraft["methods"], types: SchemaDraft["types"] = {}) {
  return generateClient(finishSchema({ name: "my-service", methods, types }), typescript);
}

test("identifiers stay as they are, and the client's own names get an underscore", () => {
  const { text, warnings } = generated({ getHTTPServer: echo, delete: echo, close: echo, close_: echo, then: echo });
  const methods = [...text.matchAll(/^ {2}(\w+)\(.*\n {4}return this\.#remote\.call\("(\w+)"/gm)];
  expect(Object.fromEntries(methods.map(([, identifier, name]) => [name, identifier]))).toEqual({
    getHTTPServer: "getHTTPServer",
    delete: "delete",
    close: "close_",
    close_: "close__2",
    then: "then_",
  });
  expect(warnings).toEqual(['"close_" is called close__2, since close_ is "close"']);
});

test("a type does not take the name of the client or of its error", () => {
  const types = t.definitions({ CellError: t.object({ a: t.string }), MyServiceClient: t.object({ b: t.string }) });
  const { text } = generated({ swap: t.method([t.ref("CellError")], t.ref("MyServiceClient")) }, types);
  expect(text).toContain(": CellError_, options?: CallOptions): Promise<MyServiceClient_> {");
});

test("the options come after a rest parameter, under a name of their own", () => {
  const params = [{ name: "options", type: t.string }, { name: "values", type: t.string, rest: true as const }];
  const { text } = generated({ join: { params, result: t.string } });
  expect(text).toContain("join(options: string, values: string[] = [], callOptions?: CallOptions)");
  expect(text).toContain('call("join", [options, ...values], callOptions)');
});

test("the runtime needs no module but those that the client imports", () => {
  const { text } = generated({ echo });
  const names = (pattern: RegExp) => [...new Set([...text.matchAll(pattern)].map(([, name]) => name))].sort();
  expect(names(/\brequire\("([^"]+)"\)/g)).toEqual(names(/^import .* from "([^"]+)";$/gm));
});

test("no character of a schema reorders the client's text", () => {
  const params = [{ name: "text", type: { kind: "string", pattern: "a\u202eb" } as const }];
  const { text } = generated({ echo: { params, result: t.literal("\u2066"), doc: "Greets \u202e whoever asks." } });
  expect(text).toContain("Greets  whoever asks.");
  expect(text).not.toMatch(/[\u202a-\u202e\u2066-\u2069]/);
});
