/**
 * Long JSON in little more memory than its text. Parsed whole, `[{},{},…]` takes over twenty times its size, and as much again
 * when it is converted.
 *
 * One pass over the text cuts each list and object of many values into pieces of a few thousand (`cut_json.ts`). Such a list or
 * object becomes a view, which parses a piece when one of its values is read (`views.ts`). `fromJson` turns a view into another
 * view, and the codec encodes that like any value. So a piece is parsed three times or more: for its syntax, for its conversion,
 * and for encoding. Views are for reading in order, and cannot be changed.
 *
 * Turned down: a limit on the number of values, which refuses valid data; a second encoder from JSON text to MessagePack, which
 * would repeat every rule of the codecs.
 */
export { DEPTH_MAX, NestingGauge } from "./nesting_gauge.ts";
export { parseLongJson } from "./parse_long_json.ts";
export { convertedObject, isView, listView, mapView, setView } from "./views.ts";
