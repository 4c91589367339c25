/**
 * Reads long JSON in little more memory than its text. Parsed whole, `[{},{},…]` takes over twenty times its size, and
 * as much again when it is converted.
 *
 * One pass over the text cuts each large list and object into pieces of a few thousand values (`cut_json.ts`). Such a
 * list or object becomes a lazy view, which parses a piece when one of its values is read (`views.ts`). `fromJson`
 * turns a view into another view, and the codec encodes that like any value. So a piece is parsed three times or more:
 * to check its syntax, to convert it, and to encode it. Views are read-only, and are meant to be read in order.
 *
 * Turned down: a limit on the number of values, which refuses valid data; and a second encoder from JSON text to
 * MessagePack, which would repeat every rule of the codecs.
 */
export { DEPTH_MAX, NestingGauge } from "./nesting_gauge.ts";
export { parseLongJson } from "./parse_long_json.ts";
export { convertedObject, isView, listView, mapView, setView } from "./views.ts";
