import { expect, test } from "bun:test";
import { finishSchema, type Schema } from "../../schema/mod.ts";
import { PROXY_METHODS, withoutProxyMethods, withProxyMethods } from "./mod.ts";
import type { HttpSettings } from "../http_settings/mod.ts";

const HTTP: HttpSettings = { hosts: [], path: "/", spa: false };
const schemaWith = (name: string): Schema =>
  finishSchema({ name: "shop", methods: { [name]: { params: [], result: { kind: "string" } } }, types: {} });

test("a service without the tables keeps its schema, and one with a table gets its proxy methods", () => {
  const typed = schemaWith("price");
  expect(withProxyMethods(typed, { isTcp: false })).toBe(typed);
  expect(Object.keys(withProxyMethods(typed, { isTcp: true }).methods)).toEqual([PROXY_METHODS.tcp, "price"]);
  const served = withProxyMethods(typed, { http: HTTP, isTcp: false });
  expect(Object.keys(served.methods)).toHaveLength(5);
  expect(withoutProxyMethods(served)).toEqual(typed);
});

test("an export with the name of a proxy method is refused", () => {
  expect(() => withProxyMethods(schemaWith(PROXY_METHODS.get), { http: HTTP, isTcp: false })).toThrow("Rename it.");
});
