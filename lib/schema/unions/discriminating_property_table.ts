import type { Admission } from "./allowed_values.ts";
import { type Members, Row, type Test } from "./decision_automaton.ts";

/**
 * Builds the test of one property or index. `admissions` holds the values allowed by each member that declares it.
 * `everyone` is the set of all members.
 */
export function testAt(at: string | number, admissions: ReadonlyMap<number, Admission>, everyone: Members): Test {
  const having: Members[] = new Array(Row.literals).fill(0n);
  const literals = new Map<string | number, Members>();
  let declaring = 0n;
  let numeric = 0n;
  let rows = 0;
  for (const [member, admission] of admissions) {
    const bit = 1n << BigInt(member);
    declaring |= bit;
    rows |= admission.rows;
    for (let row = 0; row < Row.literals; row++) if ((admission.rows & 1 << row) !== 0) having[row]! |= bit;
    for (const value of admission.literals) {
      literals.set(value, (literals.get(value) ?? 0n) | bit);
      if (typeof value === "number") numeric |= bit;
    }
  }
  const lacking = everyone & ~declaring;
  const possible: Members[] = [];
  const keeping: Members[] = [];
  const add = (exact: Members, otherwise: Members): void => {
    // If no member allows the value, choose the members that declare the property, so that the error says what was
    // expected.
    const isKnown = (exact | otherwise) !== 0n;
    possible.push(isKnown ? exact | otherwise | lacking : everyone);
    keeping.push(exact !== 0n ? exact : isKnown ? otherwise : declaring);
  };
  // Allow the alternative encodings: nil may mean absent, and any integer may be a number or a bigint.
  const otherwise: { [row: number]: Members } = {
    [Row.nil]: having[Row.absent]!,
    [Row.number]: having[Row.bigint]!,
    [Row.bigint]: having[Row.number]! | numeric,
  };
  having.forEach((members, row) => add(members, otherwise[row] ?? 0n));
  for (const [value, members] of literals) {
    add(members | having[typeof value === "string" ? Row.string : Row.number]!, 0n);
  }
  const canLack = having[Row.absent]! | lacking;
  possible[Row.absent] = canLack === 0n ? everyone : canLack;
  keeping[Row.absent] = everyone;
  return {
    at,
    literals: new Map([...literals.keys()].map((value, index) => [value, Row.literals + index])),
    rows,
    possible,
    keeping,
  };
}
