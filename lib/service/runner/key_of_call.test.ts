import { expect, test } from "bun:test";
import { parameterNames } from "./key_of_call.ts";

test.each([
  ["async room => post(room, 1)", ["room"]],
  ["async function post(user, räume) { return f(a, b); }", ["user", "räume"]],
  ['({ a, b }, [c, d] = f(1, 2), text = "),", /* x, */ room) => {}', ["", "", "text", "room"]],
  ["post(user = { a: 1, b: 2 }, room) {}", ["user", "room"]],
])("the parameters of %s", (source, names) => {
  expect(parameterNames(source)).toEqual(names);
});
