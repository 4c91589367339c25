import { afterAll, expect, test } from "bun:test";
import { readSource, removeFolders } from "../testing/fixture.ts";

afterAll(removeFolders);

const UTILITIES = `
  type DeepPartial<T> = T extends object ? { [K in keyof T]?: DeepPartial<T[K]> } : T;
  type DeepReadonly<T> = { readonly [K in keyof T]: DeepReadonly<T[K]> };
  interface Entry { at: Date; bytes: Uint8Array; tags: Set<string>; sizes: Map<string, number>; id: string & { __brand: "Id" } }
`;

async function speciesOf(type: string): Promise<string> {
  return (await readSource(`${UTILITIES} export const f = (value: ${type}): void => {};`)).schema.species;
}

test("mapped types leave dates, bytes, sets, maps and branded types what they are", async () => {
  expect(await speciesOf("DeepReadonly<Entry>")).toBe(await speciesOf("Entry"));
  expect(await speciesOf("Readonly<ReadonlySet<Date>>")).toBe(await speciesOf("Set<Date>"));
  expect(await speciesOf("DeepPartial<Entry>")).toBe(await speciesOf("Partial<Entry>"));
  expect(await speciesOf("DeepPartial<{ entries: Entry }>")).toBe(await speciesOf("{ entries?: Partial<Entry> }"));
});

test("text beside suggestions is text", async () => {
  expect(await speciesOf('"auto" | Omit<string, "auto">')).toBe(await speciesOf('"auto" | (string & {})'));
});

test("a part of a set is an object", async () => {
  expect(await speciesOf('Pick<Set<string>, "size">')).toBe(await speciesOf("{ size: number }"));
});
