import { expect, test } from "bun:test";
import { finishSchema, type Type } from "../../schema/mod.ts";
import * as t from "../../schema/testing/type_builders.ts";
import { generateClient } from "../generate_client.ts";
import { java } from "./mod.ts";

const giving = (name: string, type: Type) =>
  finishSchema({
    name: "my-service",
    methods: { get: t.method([], t.ref(name)) },
    types: t.definitions({ [name]: type }),
  });
const numbers = (count: number) =>
  t.object(Object.fromEntries(Array.from({ length: count }, (_, at) => [`p${at}`, t.number])));

test.each(["a..b", "com.class", "a-b", "", "a;import"])("%j is refused as the name of a package", (name) => {
  expect(() => generateClient(giving("A", t.string), java, name)).toThrow("expected the name of a Java package");
});

test("the source is ASCII, and so are the names of class files", () => {
  const { text, requiredFileName } = generateClient(giving("Öl", t.object({ größe: t.string })), java);
  expect(requiredFileName).toBe("MyServiceClient.java");
  expect(text).toContain("public record _u00d6l(String gr\\u00f6\\u00dfe) {}");
});

test("an object that is too wide for a record holds a map, with a warning", () => {
  expect(generateClient(giving("Row", numbers(127)), java).warnings).toEqual([]);
  const { text, warnings } = generateClient(giving("Row", numbers(128)), java);
  expect(text).toContain("public record Row(Map<String, Object> extra)");
  expect(warnings).toEqual([expect.stringContaining("more parts than a Java record can have")]);
});

test("too many literals for an enum become a record, with a warning", () => {
  const icons = t.union(...Array.from({ length: 2001 }, (_, at) => t.literal(`icon${at}`)));
  const { text, warnings } = generateClient(giving("Icon", icons), java);
  expect(text).toContain("public record Icon(String value)");
  expect(warnings).toEqual([expect.stringContaining("more values than a Java enum can have")]);
});
