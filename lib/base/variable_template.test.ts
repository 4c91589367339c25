import { expect, test } from "bun:test";
import { filledTemplates, ownAddress, templateValue, withOwnAddress } from "./mod.ts";

const VALUES = { P: "a@b/$&%'${H}", H: "db:5432" };
const ENCODED = "a%40b%2F%24%26%25%27%24%7BH%7D";

test.each([
  ["postgres://app:${P}@${H}/app", `postgres://app:${ENCODED}@db:5432/app`],
  ["redis://:${P}@${H},redis://${P}@${H}", `redis://:${ENCODED}@db:5432,redis://${ENCODED}@db:5432`],
  ["jdbc:mysql://${H}/app?user=a@b&password=${P}", `jdbc:mysql://db:5432/app?user=a@b&password=${ENCODED}`],
  ["http://${H}/${H}/@me --password=${P}", `http://db:5432/db:5432/@me --password=${VALUES.P}`],
  ["http://a?next=http://${H}/b&key=${P}", `http://a?next=http://db:5432/b&key=${ENCODED}`],
  ["app:${P}@tcp(${H})/app", `app:${VALUES.P}@tcp(db:5432)/app`],
  ["${H:0:2} ${H:0:99}", "db db:5432"],
  ["$H $${H} $$${H}", "$H ${H} $db:5432"],
])("the template %s is filled in", (template, filled) => {
  expect(filledTemplates({ ...VALUES, URL: templateValue(template) })).toEqual({ URL: filled });
});

test("a missing value is named", () => {
  expect(() => filledTemplates({ URL: templateValue("${constructor}") })).toThrow("URL needs constructor");
});

test.each([
  ["{host}:{port}", "0.0.0.0:81"],
  ["{host}", "0.0.0.0"],
  ["$1 ${A} {port}", "$1 ${A} 81"],
  [templateValue("${A}:{port}"), "a:81"],
  ["{host} {message}", undefined],
  ["${port}", undefined],
])("the own address in %j", (value, filled) => {
  expect(filledTemplates({ B: withOwnAddress(value) }, { A: "a", ...ownAddress("0.0.0.0", 81) })["B"]).toBe(filled!);
});
