import { expect, test } from "bun:test";
import type { SchemaDraft } from "../../schema/document/fingerprint.ts";
import { finishSchema } from "../../schema/mod.ts";
import * as t from "../../schema/testing/type_builders.ts";
import { generateClient } from "../generate_client.ts";
import { c } from "./mod.ts";

function clientOf(name: string, methods: SchemaDraft["methods"], prefix?: string) {
  return generateClient(finishSchema({ name, methods, types: {} }), c, prefix);
}

const nothing = t.method([], t.undefinedType);

test("a function does not take the name of one of the C library, or of the client's own", () => {
  const { text, warnings } = clientOf("timer", { create: nothing, clientFree: nothing, close: nothing });
  for (const name of ["timer_create_", "timer_client_free_", "timer_close"]) {
    expect(text).toContain(`cell_code ${name}(`);
  }
  expect(warnings).toEqual([]);
});

test("a name from a family of the C library's functions or macros gets an underscore", () => {
  const create = t.method([t.object({ si_overrun: t.number, ifrName: t.number, size: t.number })], t.undefinedType);
  const { text } = clientOf("pthread", { create });
  for (const code of ["cell_code pthread_create_(", "double si_overrun_;", "double ifr_name_;", "double size;"]) {
    expect(text).toContain(code);
  }
});

test("a method keeps its name, and the function of a stream gives way to it", () => {
  const count = { ...t.method([], t.number), resultStream: true as const };
  const { text, warnings } = clientOf("a", { count, countNext: nothing });
  expect(text).toContain("cell_code a_count_next(");
  expect(text).toContain("bool a_count_next_2(");
  expect(warnings).toHaveLength(1);
});

test("letters beyond ASCII are spelled as their numbers", () => {
  const set = t.method([t.object({ größe: t.number })], t.undefinedType);
  expect(clientOf("a", { set }).text).toContain("double gr_u00f6_u00dfe;");
});

test("a prefix replaces the name of the service, and must be words in lower case", () => {
  expect(clientOf("my-service", {}).text).toContain("MyServiceClient *my_service_client_new(");
  expect(clientOf("my-service", {}, "ms").text).toContain("MsClient *ms_client_new(");
  for (const prefix of ["", "a-b", "1a", "a__b", "cell"]) expect(() => clientOf("a", {}, prefix)).toThrow("prefix");
});
