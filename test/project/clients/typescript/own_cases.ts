/** Uses generated clients as a user would. The driver compiles this file beside them, so wrong types fail the build. */
import { NamesClient } from "./names.ts";
import { SuiteClient } from "./suite.ts";
import { CellError, type CellErrorCode, type Person, type Shape, TypesClient } from "./types.ts";

const types = new TypesClient();
const suite = new SuiteClient();

function check(condition: boolean, what: string): asserts condition {
  if (!condition) throw new Error(`expected ${what}`);
}

async function fails(call: Promise<unknown>, code: CellErrorCode, words: string): Promise<void> {
  const error = await call.then(() => undefined, (thrown: unknown) => thrown);
  check(error instanceof CellError && error.code === code, `${code}, found ${error}`);
  check(error.message.includes(words), `"${words}" in "${error.message}"`);
}

/** By name. */
export const CASES = {
  async "native values"(): Promise<void> {
    const ada: Person = { name: "Ada", born: new Date(-5), addresses: [{ street: "Größe", country: null }] };
    const { born, addresses: [address], contact } = await types.person(ada);
    check(born.getTime() === -5 && address?.street === "Größe", "the same person");
    check(address.country === null && !("city" in address) && contact === undefined, "null and absent kept apart");
    const shape: Shape = await types.shape({ kind: "rectangle", width: 2, height: 3 });
    check(shape.kind === "rectangle" && shape.width * shape.height === 6, "a rectangle");
    const totals: Map<string, number> = await types.totals(new Map([["a", new Set([1, 2])]]));
    check(totals.get("a") === 3, "a Map");
    check(await types.huge(2n ** 64n - 1n) === 2n ** 64n - 1n, "a bigint");
  },

  async "optional and rest parameters before the options"(): Promise<void> {
    check((await types.sum("kg")).total === 0, "no values");
    check((await types.sum("kg", undefined, [1, 2], { timeoutMs: 600_000 })).total === 3, "the default scale");
  },

  async "values that do not fit"(): Promise<void> {
    await fails(types.text("\ud800"), "INVALID_ARGUMENT", "args[0]:");
    await fails(types.huge(2n ** 64n), "INVALID_ARGUMENT", "args[0]:");
    await fails(types.moment(new Date(NaN)), "INVALID_ARGUMENT", "args[0]:");
    await fails(types.dictionary({ a: 1.5 }), "INVALID_ARGUMENT", "args[0].a:");
    // @ts-expect-error: no direction
    await fails(types.direction("up"), "INVALID_ARGUMENT", "args[0]:");
    // @ts-expect-error: no name
    await fails(types.person({ born: new Date(), addresses: [] }), "INVALID_ARGUMENT", "args[0].name:");
  },

  async "each item waits for the answer to the last"(): Promise<void> {
    let answered = (): void => {};
    async function* words(): AsyncGenerator<string> {
      for (const word of ["a", "b", "c"]) {
        const answer = new Promise<void>((resolve) => answered = resolve);
        yield word;
        await answer;
      }
    }
    let all = "";
    for await (const word of suite.prefixed(">", words())) {
      all += word;
      answered();
    }
    check(all === ">a>b>c", "three answers");
  },

  async "items that fail end their call"(): Promise<void> {
    async function* broken(): AsyncGenerator<number> {
      yield 1;
      throw new CellError("ABORTED", "no more numbers");
    }
    await fails(suite.total(broken()), "ABORTED", "no more numbers");
    check(await suite.add(1, 2) === 3, "the client to go on");
  },

  async "the errors of all clients have one class"(): Promise<void> {
    await fails(suite.fail("gone", null), "NOT_FOUND", "gone");
  },

  async "a method named then does not make a promise of its client"(): Promise<void> {
    const client = await Promise.resolve(new NamesClient());
    check([client.then_, client.close_, client.class].every((method) => typeof method === "function"), "the methods");
  },
};
