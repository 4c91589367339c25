/** The types that generators of clients find hardest. */
import { method } from "cell";
import type { i64, u8 } from "cell";
export type Filter = { op: "and"; all: Filter[] } | { op: "not"; not: Filter } | { op: "label"; is: string };
interface Cat {
  kind: "cat";
  lives: u8;
}
interface Dog {
  kind: "dog" | "puppy";
  friend?: Pet;
}
type Pet = Cat | Dog;
type Outcome = { ok: true; next?: Outcome } | { ok: false; why: string };
type Version = { v: 1; a: string } | { v: 2; b: string };
type Expr = number | { left: Expr; right: Expr } | { neg: Expr };
type Nest = Nest[];
type Color = "red" | "green";
interface Link {
  next: Link | null;
  pair?: [string, Link];
}
export const count = (filter: Filter): Filter => filter;
export const pet = (pet: Pet | null): Pet | null => pet;
export const pets = (_owner: string, pets: Pet[], _filter?: Filter): Pet[] => pets;
export const outcome = (value: Outcome) => value;
export const version = (value: Version) => value;
export const expr = (value: Expr) => value;
export const nest = (value: Nest) => value;
export const link = (value: Link) => value;
export const event = (
  value: { id: string; what: { type: "key"; key: string } | { type: "click"; at: [number, number] } },
) => value.what;
export const words = (value: "a-b" | "a_b" | "A" | "a" | "" | "1") => value;
export const search = method(
  { idempotent: true },
  (
    query: {
      labels?: string[];
      ids?: Set<i64>;
      at?: Date[];
      colors?: Color[];
      flags?: boolean[];
      sizes?: number[] | null;
      blobs?: Uint8Array[];
      either?: string | string[];
      limit?: number;
    },
  ) => query,
);
export const nested = method(
  { idempotent: true },
  (filter: Filter, rows: number[][], pets: Pet[], at: [number, string], names: Map<number, string>) => ({
    filter,
    rows,
    pets,
    at,
    names,
  }),
);
export const total = method(
  { idempotent: true },
  (scale: number, ...prices: number[]) => prices.map((one) => one * scale),
);
export const find = method({ idempotent: true }, (filter: Filter) => filter);
export const tags = method({ idempotent: true }, (tags: Record<string, string>) => tags);
export const empty = (value: []) => value;
export const alike = (value: { tag: "a-b" } | { tag: "a_b" }) => value;
