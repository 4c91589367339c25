import { expect, test } from "bun:test";
import { isServiceName } from "../../host/home/mod.ts";
import { rowsOf } from "../../host/toml/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";
import { parseServiceConfig } from "./service_config.ts";

const KEY = `ed25519:${"7a".repeat(32)}`;
const read = (text: string) => parseServiceConfig("cell.toml", text).dependencies;

test("a table with an authority is a dependency, below [cell] and in [cell.dependencies]", () => {
  expect(read(`[cell]
exchange = { authority = "${KEY}", mirrors = ["github.com/acme/exchange"] }
[cell.ledger]
authority = "${KEY.toUpperCase()}"
mirrors = "/srv/mirror.git"
[cell.dependencies]
files = { authority = "${KEY.slice(8)}", service = "storage" }`)).toEqual({
    exchange: { authority: KEY, mirrors: ["github.com/acme/exchange"], service: "exchange" },
    ledger: { authority: KEY, mirrors: ["/srv/mirror.git"], service: "ledger" },
    files: { authority: KEY, mirrors: [], service: "storage" },
  });
});

test("a table with an authority is a dependency under the name of any key, and of none", () => {
  const names = new Set(rowsOf(CELL_KEYS).map(({ path }) => path.split(".")[1]!));
  for (const name of [...names, "data", "http", "cron"].filter((name) => name !== "env" && isServiceName(name))) {
    expect(parseServiceConfig("cell.toml", `[cell.${name}]\nauthority = "${KEY}"`))
      .toEqual({ dependencies: { [name]: { authority: KEY, mirrors: [], service: name } } });
  }
});

test("a variable named authority is no dependency", () => {
  expect(parseServiceConfig("cell.toml", '[cell.env]\nauthority = "x"')).toEqual({ env: { authority: "x" } });
});

test.each([
  [`a = { authority = "alice" }`, `cell.toml:2: [cell.a] authority: expected the author's key`],
  [`a = { mirrors = ["x"] }`, "found nothing"],
  [`a = { authority = "${KEY}", mirror = "x" }`, "mirror: there is no such key. Did you mean"],
  [`a = { authority = "${KEY}", version = "1" }`, "cell.lock holds the release"],
  [`a = { authority = "${KEY}", mirrors = [1] }`, "mirrors: expected a list"],
  [`"../a" = { authority = "${KEY}" }`, "is not a valid name"],
  [`nucleus = { authority = "${KEY}" }`, "the node agent has this name"],
  [`a = { authority = "${KEY}" }\ndependencies.a = { authority = "${KEY}" }`, "Remove one of them"],
  [`dependencies.a = "1.0"`, "expected a table such as"],
  [`a = "${KEY}"`, "A dependency is a table: a = { authority ="],
  [`a = { b = 1 }`, "there is no such key"],
])("%s is refused", (line, message) => {
  expect(() => read(`[cell]\n${line}`)).toThrow(message);
});

test("more than 256 dependencies are refused with the limit", () => {
  const listing = (count: number) =>
    `[cell]\n${Array.from({ length: count }, (_, at) => `s${at} = { authority = "${KEY}" }`).join("\n")}`;
  expect(Object.keys(read(listing(256))!)).toHaveLength(256);
  expect(() => read(listing(257))).toThrow("expected at most 256 dependencies, found more");
});
