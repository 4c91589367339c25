import { expect, test } from "bun:test";
import { camelCase, pascalCase, Scope, snakeCase, upperSnakeCase } from "./identifiers.ts";

test.each([
  ["my-service", "MyService", "my_service"],
  ["userID", "UserId", "user_id"],
  ["HTTPServer", "HttpServer", "http_server"],
  ["utf8Text", "Utf8Text", "utf8_text"],
  ["größe", "Größe", "größe"],
  ["名前", "名前", "名前"],
  ["e\u0301", "É", "é"],
  ["ﬁle", "File", "file"],
  ["İl", "İl", "il"],
  ["1st", "N1st", "n1st"],
  ["<=", "LessEqual", "less_equal"],
  ["", "Empty", "empty"],
  ["🦑", "U1f991", "u1f991"],
  ["-name", "MinusName", "minus_name"],
  ["_id", "UnderscoreId", "underscore_id"],
  ["text/x-c++", "TextXCPlusPlus", "text_x_c_plus_plus"],
  ["Yes, please!", "YesPlease", "yes_please"],
  ["v1.1", "V1_1", "v1_1"],
  ['a"); exit(*/\n', "AExitStarSlash", "a_exit_star_slash"],
])("%j is %s and %s", (name, pascal, snake) => {
  expect([pascalCase(name), snakeCase(name)]).toEqual([pascal, snake]);
});

test("the other two cases have the same words", () => {
  expect([camelCase("User_id"), upperSnakeCase("userId")]).toEqual(["userId", "USER_ID"]);
});

test("names that differ in a sign have different identifiers, so neither can take that of the other", () => {
  const names = "name -name +name _name __name $name @name name_ A A+ A- GMT+12 GMT-12 1.10 11.0 👍 👎".split(" ");
  for (const cased of [pascalCase, camelCase, snakeCase, upperSnakeCase]) {
    expect(new Set(names.map(cased)).size).toBe(names.length);
  }
});

test("a reserved name gets an underscore, and a taken one a number and a warning", () => {
  const warnings: string[] = [];
  const scope = new Scope(new Set(["close"]), (warning) => warnings.push(warning));
  const names = ["close", "userId", "user_id", "user_id_2", "Close"].map((name) => scope.claim(snakeCase(name), name));
  expect(names).toEqual(["close_", "user_id", "user_id_2", "user_id_2_2", "close_2"]);
  expect(warnings).toHaveLength(3);
  expect(warnings[0]).toBe('"user_id" is called user_id_2, since user_id is "userId"');
});
