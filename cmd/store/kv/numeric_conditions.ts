/**
 * Numeric comparisons such as `if stock > 20`. The store compares bytes, and entries in its log must keep that meaning.
 * So the command reads the keys, evaluates all conditions itself, and commits the chosen operations if no key has
 * changed meanwhile.
 */
import { MS, shortened } from "../../../lib/base/mod.ts";
import {
  type Condition,
  type Item,
  runCounterTransaction,
  type StoreClient,
  type Value,
} from "../../../lib/store/client/mod.ts";
import { warn } from "../../terminal/warn.ts";
import { valueText } from "./item_format.ts";
import type { WrittenTxn } from "./txn_parser.ts";

/** The maximum random back-off before a transaction is retried after a conflict. */
const PAUSE_MS_MAX = 50 * MS;
/**
 * Matches a decimal number. Surrounding whitespace is allowed, as for `add`, because `echo 5 | cell kv put stock -`
 * stores a line end. Exponents are not, because `00001e10` may be a hash or a hexadecimal counter, which sorts as text.
 */
const DECIMAL = /^\s*([+-]?(?=\.?\d)\d*)(?:\.(\d*))?\s*$/;
const SIGNS = { equal: [0], different: [-1, 1], less: [-1], greater: [1] };

/** Whether a condition compares a key's value with `<` or `>`. */
function ordersValues({ is, value }: Condition): boolean {
  return (is === "less" || is === "greater") && value !== undefined;
}

/** Whether a condition compares a key's value to a number with `<` or `>`. */
export function ordersByNumber(condition: Condition): boolean {
  return ordersValues(condition) && decimalOf(condition.value) !== undefined;
}

/** Warns of numbers that will be compared as text, because the store evaluates the transaction's conditions. */
export async function warnOfTextOrder(store: StoreClient, txn: WrittenTxn): Promise<void> {
  const orders = txn.if.filter(ordersValues);
  if (orders.some(ordersByNumber)) {
    return warn(["JSON compares values as text, so 5 is greater than 20. `if KEY > 20` compares numbers"]);
  }
  for (const condition of orders) warn(textOrderWarning(condition, await store.read({ key: condition.key })));
}

/**
 * Runs a transaction that the user wrote, evaluating its conditions in this process instead of in the store. It commits
 * in one revision, like `runCounterTransaction`.
 */
export async function decideInCommand(store: StoreClient, txn: WrittenTxn): ReturnType<typeof runCounterTransaction> {
  const keys = [...new Set(txn.if.map(({ key }) => key))];
  for (;;) {
    const items = new Map(await Promise.all(keys.map(async (key) => [key, await store.read({ key })] as const)));
    const succeeded = txn.if.every((condition) => conditionHolds(condition, items.get(condition.key) ?? null));
    const unchanged = keys.map((key) => ({ key, mod_revision: items.get(key)?.mod_revision ?? 0 }));
    const outcome = await runCounterTransaction(store, {
      if: unchanged,
      then: succeeded ? txn.then : txn.else,
      else: [],
    });
    if (outcome.succeeded) {
      warn(txn.if.flatMap((condition) => textOrderWarning(condition, items.get(condition.key) ?? null)));
      return { ...outcome, succeeded };
    }
    await Bun.sleep(Math.random() * PAUSE_MS_MAX);
  }
}

/** Evaluates a condition as the store does, except that `<` and `>` compare two numbers numerically. */
export function conditionHolds(condition: Condition, item: Item | null): boolean {
  const { is = "equal", exists, value, mod_revision = 0 } = condition;
  if (exists !== undefined) return exists === (item !== null);
  if (value === undefined) return SIGNS[is].includes(Math.sign((item?.mod_revision ?? 0) - mod_revision));
  if (item === null) return is === "different";
  const byValue = ordersValues(condition) ? compareDecimals(item.value, value) : undefined;
  return SIGNS[is].includes(byValue ?? Buffer.compare(Buffer.from(item.value), Buffer.from(value)));
}

/** A warning if exactly one side of `<` or `>` is a number. */
function textOrderWarning(condition: Condition, item: Item | null): string[] {
  if (item === null || !ordersValues(condition)) return [];
  const hasNumber = decimalOf(item.value) !== undefined;
  if (hasNumber === (decimalOf(condition.value) !== undefined)) return [];
  const quoted = (value: Value): string => `"${shortened(valueText(value), 40)}"`;
  const stored = `"${condition.key}" has ${quoted(item.value)}`;
  return [
    hasNumber
      ? `${stored}, and ${quoted(condition.value!)} is no number such as 1000 or 0.5: they were compared as text`
      : `${stored}, which is no number: it was compared as text`,
  ];
}

/** Compares two decimals exactly, with any number of digits. Returns undefined unless both are numbers. */
function compareDecimals(left: Value, right: Value): number | undefined {
  const one = decimalOf(left);
  const other = decimalOf(right);
  if (one === undefined || other === undefined) return undefined;
  const scaled = ({ whole, fraction }: typeof one): bigint =>
    BigInt(whole + fraction.padEnd(Math.max(one.fraction.length, other.fraction.length), "0"));
  return Math.sign(Number(scaled(one) - scaled(other)));
}

function decimalOf(value: Value | undefined): { whole: string; fraction: string } | undefined {
  const [, whole, fraction = ""] = DECIMAL.exec(Buffer.from(value ?? "").toString()) ?? [];
  return whole === undefined ? undefined : { whole, fraction };
}
