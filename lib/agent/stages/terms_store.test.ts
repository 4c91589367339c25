import { afterEach, expect, setSystemTime, test } from "bun:test";
import { DAY } from "../../base/mod.ts";
import type { StageTerms } from "../../service/agent_api/mod.ts";
import { APP_STAGES_MAX, STAGES_MAX, TermsStore, type TermsView } from "./terms_store.ts";

const TERMS: StageTerms = { app: "shop/pr-1", data: "scrubbed", expiresAt: new Date("2030-01-01") };

/** The books of two nodes, which see each other's statements at once. The statements are by `WRITER KEY`. */
function twoBooks(statements = new Map<string, Uint8Array>()): [TermsStore, TermsStore] {
  const bookOf = (id: string): TermsStore => {
    const view: TermsView = {
      self: { id },
      syncApps: () => Promise.resolve(),
      extensions: {
        read: () =>
          Array.from(statements, ([slot, payload]) => ({ writer: slot[0]!, body: { key: slot.slice(2), payload } })),
        write: (_, key, payload) =>
          void (payload.length > 0 ? statements.set(`${id} ${key}`, payload) : statements.delete(`${id} ${key}`)),
      },
    };
    const opened = () => Promise.resolve({ view });
    return new TermsStore({ view, opened, informed: opened, flushed: opened });
  };
  return [bookOf("a"), bookOf("b")];
}

afterEach(() => void setSystemTime());

test("terms outlast their writer, and a node with a slow clock replaces them", async () => {
  const statements = new Map<string, Uint8Array>();
  const [a, b] = twoBooks(statements);
  await a.set({ ...TERMS, expiresAt: null });
  setSystemTime(Date.now() - DAY);
  await b.set(TERMS);
  a.repeat();
  statements.delete("b shop/pr-1");
  expect(a.all()).toEqual([TERMS]);
});

test("a removed stage frees its slots, but only after a node that was off has learned of it", async () => {
  const statements = new Map<string, Uint8Array>();
  const [a, b] = twoBooks(statements);
  await a.set(TERMS);
  b.repeat();
  await a.set({ ...TERMS, data: "own", expiresAt: null });
  setSystemTime(Date.now() + 2 * DAY);
  a.repeat();
  expect([b.all(), statements.size]).toEqual([[], 2]);
  for (const book of [b, a]) book.repeat();
  expect(statements.size).toBe(0);
});

test.each([
  ["shop/pr-1", "null"],
  ["shop/pr-1", "{"],
  ["shop/pr-1", '{"number":1,"data":"other","expiresAt":null}'],
  ["shop/pr-1", '{"number":1,"data":"own","expiresAt":"soon"}'],
  ["shop/pr-1", '{"number":"1","data":"copied","expiresAt":null}'],
  ["shop", '{"number":1,"data":"own","expiresAt":"2020-01-01"}'],
  ["shop/production", '{"number":1,"data":"own","expiresAt":"2020-01-01"}'],
])("the odd record %s %s is dropped", (key, text) => {
  const [a] = twoBooks(new Map([[`b ${key}`, Buffer.from(text)]]));
  a.repeat();
  expect(a.all()).toEqual([]);
});

test("the number of stages with terms is limited, and those can still change", async () => {
  const [a] = twoBooks();
  for (let number = 1; number < STAGES_MAX; number++) await a.set({ ...TERMS, app: `app${number}/pr-1` });
  await a.set(TERMS);
  await expect(a.set({ ...TERMS, app: "shop/qa" })).rejects.toThrow("Remove one");
  await a.set({ ...TERMS, expiresAt: null });
});

test("one application cannot take the slots of all", async () => {
  const [a] = twoBooks();
  for (let number = 1; number <= APP_STAGES_MAX; number++) await a.set({ ...TERMS, app: `shop/pr-${number}` });
  await expect(a.set({ ...TERMS, app: "shop/qa" })).rejects.toThrow("stages of shop");
  await a.set({ ...TERMS, app: "shop-two/qa" });
});

test("unfinished terms keep all but the servers of their application stopped, on each node", async () => {
  const [a, b] = twoBooks();
  await a.set({ ...TERMS, data: "unfinished", servers: ["postgres"] });
  for (const app of ["shop", undefined]) {
    expect(() => b.assertMayStart("web--pr-1", () => app)).toThrow("never scrubbed");
  }
  for (const service of ["postgres--pr-1", "web--pr-2", "web"]) b.assertMayStart(service, () => "shop");
  b.assertMayStart("posts--pr-1", () => "blog");
});

test("terms that do not fit into a record are refused", async () => {
  const scrubbedBy = Array.from({ length: 50 }, (_, index) => `service-${index}`);
  await expect(twoBooks()[0].set({ ...TERMS, scrubbedBy })).rejects.toThrow("too many of its services");
});
