import { ByteReader, ByteWriter, ifWellFormed } from "../../base/mod.ts";
import { ruleFlaw, type ScalingRules } from "./scaling_rules.ts";
import { formatHours, parseHours } from "./scheduled_minimum.ts";

/** A service's autoscaling settings, as stored in the cluster's replicated record of its replica count. */
export interface KeptRules {
  readonly rules: ScalingRules;
  /** The configured replica count (`keep`) from before `cell scale` turned autoscaling off and fixed the count. */
  readonly fixedAfter?: number | undefined;
}

const NUMBERS = [
  "cpuTarget",
  "inFlightTarget",
  "rpsTarget",
  "p99TargetMs",
  "memoryTargetBytes",
  "metricTarget",
  "cooldownMs",
] as const;
const TEXT_BYTES_MAX = 64;
const NOT_FIXED = 0xffff;

/** Encodes validated rules. `METRIC_BYTES_MAX` and `SPANS_MAX` keep the result under 200 bytes. Empty without rules. */
export function encodeRules({ rules, fixedAfter = NOT_FIXED }: KeptRules): Uint8Array {
  if (Object.keys(rules).length === 0) return new Uint8Array();
  const writer = new ByteWriter().uint16(fixedAfter);
  writer.uint8(NUMBERS.reduce((bits, name, index) => bits | (Number(rules[name] !== undefined) << index), 0));
  for (const name of NUMBERS) {
    if (rules[name] === undefined) continue;
    const view = new DataView(new ArrayBuffer(8));
    view.setFloat64(0, rules[name], true);
    writer.raw(new Uint8Array(view.buffer));
  }
  for (const text of [rules.metric, rules.timeZone]) writer.block(new TextEncoder().encode(text ?? ""));
  const spans = Object.entries(rules.minReplicasAt ?? {});
  writer.uint8(spans.length);
  for (const [text, count] of spans) {
    const { days, from, until } = parseHours(text)!;
    writer.uint8([...days].reduce((bits, day) => bits | (1 << day), 0)).uint16(from).uint16(until).uint16(count);
  }
  if (rules.nearMs !== undefined) writer.uint16(Math.round(rules.nearMs));
  return writer.finish();
}

/** Decodes rules. Malformed or invalid input gives no rules. Later versions may append fields. */
export function decodeRules(bytes: Uint8Array): KeptRules {
  const found = bytes.length === 0 ? undefined : ifWellFormed(() => read(new ByteReader(bytes)));
  return found === undefined || ruleFlaw(found.rules) !== undefined ? { rules: {} } : found;
}

function read(reader: ByteReader): KeptRules {
  const fixedAfter = reader.uint16("the number before");
  const present = reader.uint8("the set of numbers");
  const rules: ScalingRules = {};
  NUMBERS.forEach((name, index) => {
    if ((present & (1 << index)) === 0) return;
    const { buffer, byteOffset } = reader.view(8, name);
    rules[name] = new DataView(buffer, byteOffset).getFloat64(0, true);
  });
  for (const name of ["metric", "timeZone"] as const) {
    const text = new TextDecoder().decode(reader.block(TEXT_BYTES_MAX, name));
    if (text !== "") rules[name] = text;
  }
  for (let left = reader.uint8("the number of spans"); left > 0; left--) {
    const bits = reader.uint8("days");
    const days = new Set([0, 1, 2, 3, 4, 5, 6].filter((day) => (bits & (1 << day)) !== 0));
    const text = formatHours({ days, from: reader.uint16("a beginning"), until: reader.uint16("an end") });
    const table = rules.minReplicasAt ??= {};
    table[text] = Math.max(table[text] ?? 0, reader.uint16("a minimum"));
  }
  if (reader.left > 0) rules.nearMs = reader.uint16("near");
  return { rules, fixedAfter: fixedAfter === NOT_FIXED ? undefined : fixedAfter };
}
