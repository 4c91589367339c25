import { CellError, GrowableBuffer, succeeds } from "../../base/mod.ts";
import { FROM_PROGRAM, fromJson, isList, parseLongJson } from "../../schema/json/mod.ts";
import { type Codec, compileCodec, type Definitions, type Param, resolve } from "../../schema/mod.ts";

const codecs = new WeakMap<Param, Codec>();

/**
 * Parses the items of a stream parameter from texts that each hold one JSON value. An array that is not a valid item is
 * a list of items, as for `cell call`. Throws INVALID_ARGUMENT with the number of the line or message.
 */
export async function* itemsOf(
  texts: AsyncIterable<string> | Iterable<string>,
  unit: "line" | "message",
  param: Param,
  types: Definitions,
): AsyncGenerator<unknown, void, void> {
  const codec = codecs.getOrInsertComputed(param, () => compileCodec(param.type, types, "item"));
  const mayBeList = isList(param.type, types) || resolve(param.type, types).kind === "unknown";
  const scratch = new GrowableBuffer();
  // Validate here, because the client's own encoding error would lack the line number.
  const read = (json: unknown, place: string): unknown => {
    try {
      const item = fromJson(json, param.type, types, "item", FROM_PROGRAM);
      codec.encode(item, scratch);
      return item;
    } catch (error) {
      throw error instanceof CellError ? new CellError(error.code, `${place}: ${error.message}`) : error;
    } finally {
      scratch.reset();
    }
  };
  const isItem = (json: unknown): boolean => succeeds(() => read(json, ""));
  let number = 0;
  for await (const text of texts) {
    const place = `${unit} ${++number}`;
    if (text.trim() === "") continue;
    const json = parseLongJson(text, place);
    const holdsItems = Array.isArray(json) && !isItem(json) && (!mayBeList || json.length === 0 || isItem(json[0]));
    if (!holdsItems) yield read(json, place);
    else for (const [index, item] of json.entries()) yield read(item, `${place}, item ${index}`);
  }
}
