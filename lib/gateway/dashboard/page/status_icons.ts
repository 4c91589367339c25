import type { Level } from "../level.ts";
import { h, type Shape } from "./virtual_dom.ts";

/**
 * The SVG path of each health level's icon, on a 12 by 12 grid. The shapes differ, so that users need not tell red from
 * green.
 */
const OUTLINES: { readonly [level in Level]: string } = {
  ok: "M6 1.5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 0 0 0-9z",
  off: "M6 1.5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 0 0 0-9zm0 1.5a3 3 0 1 1 0 6a3 3 0 0 1 0-6z",
  warn: "M6 .3 12 11.3H0zM5.3 4v3.8h1.4V4zm0 4.7V10h1.4V8.7z",
  bad: "M2.3.3 6 4 9.7.3l2 2L8 6l3.7 3.7-2 2L6 8l-3.7 3.7-2-2L4 6 .3 2.3z",
};
const WORDS: { readonly [level in Level]: string } = {
  ok: "well",
  off: "not running",
  warn: "warning",
  bad: "failing",
};

/** Returns the SVG path of a level's icon, for use inside another SVG. */
export function outline(level: Level, transform?: string): Shape {
  return h("path", { class: `outline ${level}`, d: OUTLINES[level], transform });
}

/** Returns a level's icon for use inline in text. */
export function mark(level: Level, title: string = WORDS[level]): Shape {
  return h("svg", { class: "mark", viewBox: "0 0 12 12", role: "img" }, h("title", {}, title), outline(level));
}

/** Returns the favicon for a health level as a data URL, so that a background tab still shows a problem. */
export function iconUrl(level: Level): string {
  const fill = { ok: "#1f9d55", off: "#888", warn: "#e09b00", bad: "#e5383b" }[level];
  const path = `<path fill="${fill}" fill-rule="evenodd" d="${OUTLINES[level]}"/>`;
  return `data:image/svg+xml,${
    encodeURIComponent(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 12 12">${path}</svg>`)
  }`;
}

/** Returns the link that selects a service, or deselects it if it is selected. */
export function linkTo(service: string, selected?: string): string {
  return service === selected ? "#/" : `#/${encodeURIComponent(service)}`;
}
