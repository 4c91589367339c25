import { expect, test } from "bun:test";
import type { Type } from "../mod.ts";
import { argumentsFromJson, FROM_PROGRAM, fromJson } from "./mod.ts";

const FLAG = { type: { kind: "boolean" }, optional: true } as const;
const TEXT = { type: { kind: "string" } } as const;
const OPTIONS: Type = { kind: "object", properties: { dryRun: FLAG } };

const read = (json: unknown, type: Type): unknown => fromJson(json, type, {}, "args[0]", FROM_PROGRAM);

test.each(["dryrun", "dry_run", "DRY-RUN", "dryRn", "dyrRun"])(
  "%s for dryRun is refused, wherever it stands",
  (key) => {
    const refusal = `there is no property "${key}". Did you mean dryRun?`;
    const json = { [key]: true };
    expect(() => read([json], { kind: "array", items: OPTIONS })).toThrow(`args[0][0]: ${refusal}`);
    const params = [{ name: "note", ...TEXT }, { name: "dryRun", ...FLAG }];
    expect(() => argumentsFromJson(json, { gene: "", params, result: TEXT.type }, {}, "line 1", FROM_PROGRAM)).toThrow(
      refusal,
    );
    const members: Type[] = [
      { kind: "object", properties: { card: TEXT, dryRun: FLAG, options: { type: OPTIONS, optional: true } } },
      { kind: "object", properties: { iban: TEXT } },
    ];
    expect(() => read({ card: "1", ...json }, { kind: "union", members })).toThrow(refusal);
    expect(() => read({ card: "1", options: json }, { kind: "union", members })).toThrow(refusal);
  },
);

test("other keys are left out, and so is a second spelling beside the right one", () => {
  expect(read({ later: 1 }, OPTIONS)).toEqual({});
  expect(read({ dryRun: true, dry_run: true }, OPTIONS)).toEqual({ dryRun: true });
  expect(read({ dryrun: true }, { ...OPTIONS, index: FLAG.type })).toEqual({ dryrun: true });
});
