import type { CallRow, Overview, ServiceRow } from "../overview_types.ts";
import { h, type Shape } from "./virtual_dom.ts";
import { microsText, percentText, rateText } from "./number_format.ts";
import { type Layout, layOut, type Size, type Spot } from "./graph_layout.ts";
import { linkTo, outline } from "./status_icons.ts";

/** The maximum number of arrows, for readability. */
const ARROWS_MAX = 40;
/** An arrow replaces a drawn one only if it is this many times as busy, so that changing rates do not move the boxes. */
const BUSIER_FACTOR = 1.5;
const NAME_LENGTH_MAX = 18;
/** The maximum number of instance marks in a box. More instances are shown as a number. */
const MARKS_MAX = 6;
/** Sizes in pixels, before the picture is scaled. */
const BOX_HEIGHT = 48;
const LABEL_WIDTH = 58;
const LABEL_HEIGHT = 32;
const LETTER_WIDTH = 8.4;
const MARK_WIDTH = 14;
const HEAD_LENGTH = 8;
const MARGIN = 6;
/** The minimum scale of the graph. If it still does not fit, it is drawn vertically or scrolls. */
const SCALE_MIN = 0.72;
const EXTERNAL_CALLERS: { readonly [name: string]: string } = { "": "shell", "*": "others" };

type Point = readonly [x: number, y: number];

/** The keys of the arrows in the last drawing. */
let drawn: ReadonlySet<string> = new Set();

/**
 * Services as boxes with their instances, and an arrow with latency and rate for each pair that calls. Of too many
 * arrows it keeps those of the selected service, then the failing ones, and then the busiest.
 */
export function callGraph({ services, calls }: Overview, selected: string | undefined, room: number): Shape[] {
  const all = calls.filter(({ from, to }) => from !== to);
  const touches = ({ from, to }: CallRow) => from === selected || to === selected;
  const weight = (call: CallRow) => 2 * Number(touches(call)) + Number(call.level === "bad" || call.level === "warn");
  const rate = (call: CallRow) => call.callsPerSecond * (drawn.has(keyOf(call)) ? BUSIER_FACTOR : 1);
  drawn = new Set(all.toSorted((a, b) => weight(b) - weight(a) || rate(b) - rate(a)).slice(0, ARROWS_MAX).map(keyOf));
  const arrows = all.filter((call) => drawn.has(keyOf(call)));
  if (arrows.length === 0) {
    return [h("p", { class: "empty" }, "No calls lately. Each caller appears here with its first call.")];
  }
  const rows = new Map(services.map((service) => [service.name, service]));
  const names = [...new Set(arrows.flatMap(({ from, to }) => [from, to]))].sort();
  const [flat, upright] = [false, true].map((isUpright) => drawing(names, arrows, isUpright)) as [Drawing, Drawing];
  const { layout, point, width, height } = flat.width * SCALE_MIN <= room || flat.width < upright.width
    ? flat
    : upright;
  const scale = Math.max(SCALE_MIN, Math.min(1.15, room / width));
  const isFaint = (call: CallRow) => selected !== undefined && names.includes(selected) && !touches(call);
  const picture = h(
    "svg",
    {
      viewBox: `${-MARGIN} ${-MARGIN} ${width} ${height}`,
      width: Math.floor(width * scale),
      height: Math.floor(height * scale),
      class: layout === upright.layout ? "upright" : undefined,
      role: "group",
      "aria-label": "Calls between services",
    },
    arrows.map((call, at) => {
      const { way, label } = layout.arrows[at]!;
      return arrowView(call, way.map(point), point(label), layout === upright.layout, isFaint(call));
    }),
    names.map((name) => boxView(name, rows.get(name), point(layout.boxes.get(name)!), selected)),
  );
  const note =
    `${arrows.length} of ${all.length} arrows: the quietest are left out. Select a service to see all of its own.`;
  return [
    h("div", { class: "canvas" }, picture),
    ...(all.length > arrows.length ? [h("p", { class: "note" }, note)] : []),
  ];
}

interface Drawing {
  readonly layout: Layout;
  readonly width: number;
  readonly height: number;
  point(spot: Spot): Point;
}

function drawing(names: readonly string[], calls: readonly CallRow[], isUpright: boolean): Drawing {
  const size = (width: number, height: number): Size =>
    isUpright ? { along: height, across: width } : { along: width, across: height };
  const layout = layOut({
    boxes: new Map(names.map((name) => [name, size(boxWidth(name), BOX_HEIGHT)])),
    arrows: calls.map(({ from, to }) => ({ from, to, label: size(LABEL_WIDTH, LABEL_HEIGHT) })),
    gap: isUpright ? { along: 28, across: 12 } : { along: 38, across: 30 },
  });
  const point = ({ along, across }: Spot): Point => isUpright ? [across, along] : [along, across];
  const [width, height] = point(layout.size);
  return { layout, point, width: width + 2 * MARGIN, height: height + 2 * MARGIN };
}

function keyOf({ from, to }: CallRow): string {
  return `${to} ${from}`;
}

function titleOf(name: string): string {
  return Object.hasOwn(EXTERNAL_CALLERS, name) ? EXTERNAL_CALLERS[name]! : name;
}

function boxWidth(name: string): number {
  return Math.max(MARKS_MAX * MARK_WIDTH, Math.min(titleOf(name).length, NAME_LENGTH_MAX) * LETTER_WIDTH) + 18;
}

function boxView(name: string, service: ServiceRow | undefined, [x, y]: Point, selected: string | undefined): Shape {
  const width = boxWidth(name);
  const title = titleOf(name);
  const text = title.length > NAME_LENGTH_MAX ? `${title.slice(0, NAME_LENGTH_MAX - 1)}…` : title;
  const frame = h("rect", { x: x - width / 2, y: y - BOX_HEIGHT / 2, width, height: BOX_HEIGHT, rx: 10 });
  if (service === undefined) {
    const about = name === "" ? "Commands and scripts" : title;
    return h("g", { key: name, class: "box outsider" }, h("title", {}, about), frame, h("text", { x, y: y + 5 }, text));
  }
  const { level, instances, up, wanted } = service;
  const missing = new Array<"bad">(Math.max(0, level === "bad" ? wanted - instances.length : 0)).fill("bad");
  const levels = [...instances.map((instance) => instance.level), ...missing];
  const left = x - levels.length * MARK_WIDTH / 2 + 1;
  return h(
    "a",
    { key: name, href: linkTo(name, selected), class: `box ${level}`, "aria-current": name === selected && "true" },
    h("title", {}, `${name}: ${up} of ${wanted} up`),
    frame,
    h("text", { x, y: y - 3 }, text),
    levels.length > MARKS_MAX || levels.length === 0
      ? h("text", { x, y: y + 14, class: "count" }, `${up} of ${wanted} up`)
      : levels.map((one, at) => outline(one, `translate(${left + at * MARK_WIDTH} ${y + 4})`)),
  );
}

function arrowView(call: CallRow, way: readonly Point[], [x, y]: Point, isUpright: boolean, isFaint: boolean): Shape {
  const { from, to, level, callsPerSecond, errorsPerSecond, p50Micros, p99Micros } = call;
  const start = way[0]!;
  const end = way.at(-1)!;
  const isBack = isUpright ? end[1] < start[1] : end[0] < start[0];
  const toHead = isBack ? HEAD_LENGTH : -HEAD_LENGTH;
  const line = way.with(-1, isUpright ? [end[0], end[1] + toHead] : [end[0] + toHead, end[1]]);
  const curve = line.map(([x, y], at) => {
    if (at === 0) return `M${x} ${y}`;
    const [x0, y0] = line[at - 1]!;
    const xm = (x0 + x) / 2;
    const ym = (y0 + y) / 2;
    return isUpright ? `C${x0} ${ym} ${x} ${ym} ${x} ${y}` : `C${xm} ${y0} ${xm} ${y} ${x} ${y}`;
  }).join("");
  const turn = (isUpright ? 90 : 0) + (isBack ? 180 : 0);
  const errors = percentText(callsPerSecond === 0 ? 0 : errorsPerSecond / callsPerSecond);
  const isFailing = level === "bad" || level === "warn";
  return h(
    "g",
    { key: keyOf(call), class: `arrow ${level}${isFaint ? " faint" : ""}` },
    h(
      "title",
      {},
      `${titleOf(from)} calls ${to}: ${rateText(callsPerSecond)}/s, ${errors} errors, ` +
        `p50 ${microsText(p50Micros)}, p99 ${microsText(p99Micros)}`,
    ),
    h("path", { class: "line", d: curve, "stroke-width": (1.2 + Math.log10(1 + callsPerSecond) * 0.55).toFixed(1) }),
    h("path", {
      class: "head",
      d: `M0 0l-${HEAD_LENGTH}-4.5v9z`,
      transform: `translate(${end[0]} ${end[1]}) rotate(${turn})`,
    }),
    h("rect", { x: x - LABEL_WIDTH / 2, y: y - LABEL_HEIGHT / 2, width: LABEL_WIDTH, height: LABEL_HEIGHT, rx: 7 }),
    h("text", { x, y: y - 2, class: "latency" }, microsText(p50Micros)),
    h("text", { x, y: y + 11 }, isFailing ? `${errors} fail` : `${rateText(callsPerSecond)}/s`),
  );
}
