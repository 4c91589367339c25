import { expect, test } from "bun:test";
import { tolerating } from "./mod.ts";
import { forEachFixedSeed, mutateText, seedCount, SOAK_LIMIT_MS } from "./testing/mod.ts";
import { filledTemplates, namesInTemplate, templateValue } from "./variable_template.ts";

const SEEDS = seedCount(30, 1000, 100_000);
const PIECES = [..."${}:@/?&#+'\"", "$$", "$&", "${A}", "${A:0:2}", "${constructor}", "://", "😀"];

function filled(template: string, values: Record<string, string>): string {
  return filledTemplates({ RESULT: templateValue(template) }, values)["RESULT"]!;
}

test("a template needs exactly the names that it lists, and an escaped one needs none", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const template = mutateText("a://${A}:${B:0:3}@b/$$?c=${C}", random, PIECES);
    expect(filled(template.split("$").join("$$"), {})).toBe(template);
    const names = tolerating(RangeError, () => namesInTemplate(template));
    if (!names?.length) return;
    const values = Object.fromEntries(names.map((name) => [name, "~"]));
    expect(filled(template, values).match(/~/g)).toHaveLength(names.length);
    const missing = random.pick(names);
    delete values[missing];
    expect(() => filled(template, values)).toThrow(`needs ${missing},`);
  });
}, SOAK_LIMIT_MS);

test("any value comes out of a template unchanged, also through the login and the query of a URL", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const value = mutateText(mutateText("word", random, PIECES), random, PIECES).toWellFormed();
    expect(filled("<${A}>", { A: value })).toBe(`<${value}>`);
    const query = random.pick(["", "a=b&", "next=https://web/a&", "a=${A}&"]);
    const url = new URL(filled(`postgres://\${A}:\${A}@db/app?${query}key=\${A}`, { A: value }));
    expect([url.host, decodeURIComponent(url.username), decodeURIComponent(url.password), url.searchParams.get("key")])
      .toEqual(["db", value, value, value]);
  });
}, SOAK_LIMIT_MS);
