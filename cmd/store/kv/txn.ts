import { decodeText, MIB, UsageError } from "../../../lib/base/mod.ts";
import { fromJson, parseLongJson } from "../../../lib/schema/json/mod.ts";
import { findRole, roleSchema } from "../../../lib/service/role/mod.ts";
import {
  type CountingOperation,
  type OperationResult,
  runCounterTransaction,
  type StoreClient,
  type txn as txnMethod,
} from "../../../lib/store/client/mod.ts";
import { type AnyCommand, createSubcommand, type Program } from "../../command/command.ts";
import { readStdin } from "../../terminal/read_bounded.ts";
import { printData, printJson } from "../../terminal/stdout.ts";
import { onOneLine } from "../../terminal/escape_controls.ts";
import { itemJson, valueText } from "./item_format.ts";
import { decideInCommand, ordersByNumber, warnOfTextOrder } from "./numeric_conditions.ts";
import { withStore } from "./open_store.ts";
import { conditionFailed, timeoutOption } from "./store_options.ts";
import { assertLength, depthCheck, readTxnText, type WrittenTxn } from "./txn_parser.ts";

/**
 * The maximum size of the input. The store accepts 16 MiB per transaction, which takes twice as much in UTF-16, and a
 * third more in base64.
 */
const INPUT_BYTES_MAX = 32 * MIB;
const TOO_LONG = `stdin: the transaction is longer than ${INPUT_BYTES_MAX / MIB} MiB`;

type Txn = Omit<Parameters<typeof txnMethod>[0], "request">;

/** The outcome of a transaction, with each operation and its result. */
interface Outcome {
  succeeded: boolean;
  revision: number;
  results: { operation: CountingOperation; result: OperationResult; sum?: bigint | undefined }[];
}

/** `cell kv txn` */
export function txnCommand(program: Program): AnyCommand {
  return createSubcommand("txn", "read and write several keys at once", {
    description: "Do all of the operations in one step, if all conditions hold; else none, or those after else. " +
      "Exit code 7 if a condition did not hold.",
    examples: [
      ["cell kv txn 'add visits 1'", "prints the new number"],
      ["cell kv txn 'if door = open' 'put door shut'", "a line for each word in quotes"],
      ["cell kv txn - < moves.txt", "the same from stdin, or JSON"],
    ],
    notes: `Conditions:  if KEY exists             if KEY missing
             if KEY = VALUE            also !=, < and >
             if KEY revision = NUMBER  the revision of its value
Operations:  put KEY VALUE             add KEY NUMBER
             del KEY                   del --prefix PREFIX
             get KEY                   ls PREFIX
Otherwise:   else OPERATION            not add

< and > compare two numbers as numbers, and anything else as text.
Words with blanks stand in "double quotes", as JSON has them. A missing key
counts as 0 for add, and get prints an empty line for it. Text that begins with
{ is JSON, as \`cell describe consensus\` shows it for txn: { if, then, else }.`,
  })
    .argument("<lines...>", "see below; - reads stdin")
    .addOption(timeoutOption())
    .option("--json", "print { succeeded, revision, results }")
    .action(async (lines, { timeout, json }) => {
      const text = lines.length === 1 && lines[0] === "-"
        ? decodeText(await readStdin(INPUT_BYTES_MAX, TOO_LONG, depthCheck()), "stdin")
        : lines.join("\n");
      const isJson = text.trimStart().startsWith("{");
      const written = isJson ? await readTxnJson(text, program) : readTxnText(text);
      await withStore(program, async (store) => {
        const outcome = await transact(store, written, isJson);
        if (json) await printJson({ ...outcome, results: outcome.results.map(resultJson) });
        else await printData(outcome.results.map(resultText).join(""));
        if (!outcome.succeeded) throw conditionFailed("the conditions did not hold");
      }, { timeout });
    });
}

/**
 * Parses a JSON transaction. Throws INVALID_ARGUMENT, also for unknown fields, so that a misspelled condition is not
 * ignored.
 */
async function readTxnJson(text: string, { roles }: Program): Promise<Txn> {
  const { methods, types } = await roleSchema(findRole(roles, "consensus"), "consensus");
  return fromJson(
    parseLongJson(text, "the transaction"),
    methods["txn"]!.params[0]!.type,
    types,
    "the transaction",
  ) as Txn;
}

async function transact(
  store: StoreClient,
  { if: conditions = [], then = [], else: otherwise = [] }: Omit<Txn, "then"> & { then?: CountingOperation[] },
  isJson: boolean,
): Promise<Outcome> {
  if (then.length + otherwise.length === 0) throw new UsageError("the transaction has no operation, such as get KEY");
  const txn: WrittenTxn = { if: conditions, then, else: otherwise };
  assertLength(txn);
  const isNumeric = !isJson && conditions.some(ordersByNumber);
  if (!isNumeric) await warnOfTextOrder(store, txn);
  const { succeeded, revision, results, sums } = isNumeric
    ? await decideInCommand(store, txn)
    : await runCounterTransaction(store, txn);
  const operations = succeeded ? then : otherwise;
  return {
    succeeded,
    revision,
    results: results.map((result, index) => {
      const operation = operations[index]!;
      return { operation, result, sum: operation.op === "add" ? sums.get(operation.key) : undefined };
    }),
  };
}

function resultJson({ operation, result, sum }: Outcome["results"][number]): object {
  if (operation.op === "add") return { op: "add", key: operation.key, value: String(sum) };
  const { items, ...rest } = result;
  return items === undefined ? rest : { ...rest, items: items.map(itemJson) };
}

/** Formats an operation's result: a value, or a line for each key. */
function resultText({ operation, result, sum }: Outcome["results"][number]): string {
  if (operation.op === "add") return `${sum}\n`;
  if (operation.op !== "range") return "";
  const { items = [] } = result;
  if (operation.key === undefined) {
    return items.map(({ key, value }) => `${onOneLine(key)}\t${valueText(value)}\n`).join("");
  }
  const [item] = items;
  return item === undefined ? "\n" : `${typeof item.value === "string" ? item.value : valueText(item.value)}\n`;
}
