/** Types that examples/types.ts lacks. Each function's parameter is one sample. */
import type { i64, u64, u8 } from "cell";

export const absent = (value: { a?: string; b: string | null; c?: string | null; d?: unknown; e?: null; f: unknown }) =>
  value;

export const names = (
  value: {
    class: string;
    class_: u8;
    from?: Date | null;
    _id: string;
    id?: string;
    model_config: string;
    model_name: string;
    json: boolean;
    copy?: string;
    register: string;
    "content-type": string;
    list?: string[];
    dict: Record<string, string[]>;
    bytes?: Uint8Array;
    pydantic?: number;
    Field?: Field;
  },
) => value;

interface Field {
  Config?: string;
}

/** @pattern ^\d{3}$ */
type Digits = string;

export const literalBesidePattern = (value: `x-${string}` | "none") => value;

export const literals = (value: { mixed?: ("auto" | 0 | 1 | true | 2n)[]; one?: 1; yes?: true; level?: 0 | 1 | 2 }) =>
  value;

export const sets = (value: { dates?: Set<Date>; objects?: Set<{ a: u8 }>; texts?: Set<string> }) => value;

export const overlapping = (value: {
  longer?: { id: string } | { id: string; extra: number };
  either?: { a?: string } | { b: number };
  result?: { ok: true; value?: string } | { ok: false; error?: string };
}) => value;

export const empty = (value: {
  list: string[];
  record: Record<string, u8[]>;
  bytes: Uint8Array;
  rows: Uint8Array[][];
  nest: Nest;
  nullable: string[] | null;
  optional?: string[];
}) => value;

export const converted = (value: (i64 | Date | boolean)[]) => value;

export const dateOrNumber = (value: Date | number | { a?: u8 } | { a?: u8; b: Date }) => value;

export const keys = (value: { a: Map<u64, Field>; b: Map<"x" | "y", bigint>; c: Map<string | boolean, u8> }) => value;

type Nest = Nest[];
type Chain = [head: u8, tail?: Chain];
type Call = [name: string, ...args: Call[]];
type Term = { op: "not"; of: Term } | { op: "is"; value?: Date | null };

interface Open {
  next?: Open;
  [name: string]: Open | undefined;
}

export const recursive = (value: { nest: Nest; chain: Chain; call: Call; term: Term; open: Open }) => value;

export const bounds = (value: {
  /** @minimum 1 @exclusiveMaximum 10 */
  int: u8;
  /** @minimum 10 @multipleOf 5 */
  big: u64;
  /** @uniqueItems @maxItems 3 */
  unique: (u8 | boolean)[];
  /** @minLength 2 @maxLength 2 */
  pair: string;
  /** @minProperties 1 */
  some: Record<string, boolean>;
  digits?: Record<Digits, boolean>;
  /** @minProperties 1 @maxProperties 2 */
  few: { a?: u8; b?: u8; c?: u8 };
}) => value;
