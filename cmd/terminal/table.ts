import type { Style } from "./color.ts";
import { onOneLine } from "./escape_controls.ts";

/** A table column's title, alignment and sizing. */
export interface Column {
  title: string;
  align: "left" | "right";
  /** The minimum width, for rows that are printed one by one. @default as wide as the widest cell */
  widthMin?: number;
  /** The order in which columns are dropped if the table is too wide, lowest number first. @default never */
  leftOut?: number;
}

/** A column of a table that has a row for each item. */
export interface ItemColumn<Item> extends Column {
  cell: (item: Item, style: Style) => string;
}

const GAP = "  ";

/** Left-aligned columns that are never left out. */
export function leftColumns(titles: readonly string[]): Column[] {
  return titles.map((title) => ({ title, align: "left" }));
}

/** Formats a table with a title row. Each column is as wide as its widest cell, and lines have no trailing spaces. */
export function table(columns: readonly Column[], rows: readonly (readonly string[])[]): string[] {
  const shown = rows.map((cells) => cells.map(onOneLine));
  const widths = widthsOf(columns, shown);
  return [columns.map(({ title }) => title), ...shown].map((cells) =>
    columns.map(({ align }, index) => pad(cells[index] ?? "", widths[index] ?? 0, align)).join(GAP).trimEnd()
  );
}

/** Like `table`, with dim titles. Drops the least important columns if the table is wider than `widthMax`. */
export function titledTable(
  columns: readonly Column[],
  rows: readonly (readonly string[])[],
  style: Style,
  widthMax = Infinity,
): string[] {
  const widths = widthsOf(columns, rows.map((cells) => cells.map(onOneLine)));
  const kept = new Set(columns.keys());
  const total = (): number => [...kept].reduce((sum, index) => sum + widths[index]! + GAP.length, -GAP.length);
  while (total() > widthMax) {
    const [next] = [...kept].filter((index) => columns[index]!.leftOut !== undefined)
      .sort((a, b) => columns[a]!.leftOut! - columns[b]!.leftOut!);
    if (next === undefined) break;
    kept.delete(next);
  }
  const isKept = (_: unknown, index: number): boolean => kept.has(index);
  const [titles = "", ...lines] = table(columns.filter(isKept), rows.map((row) => row.filter(isKept)));
  return [style.dim(titles), ...lines];
}

/** Like `titledTable`, with a row for each item. */
export function itemTable<Item>(
  columns: readonly ItemColumn<NoInfer<Item>>[],
  items: readonly Item[],
  style: Style,
  widthMax?: number,
): string[] {
  return titledTable(columns, items.map((item) => columns.map(({ cell }) => cell(item, style))), style, widthMax);
}

function widthsOf(columns: readonly Column[], rows: readonly (readonly string[])[]): number[] {
  return columns.map(({ title, widthMin = 0 }, index) =>
    rows.reduce(
      (width, cells) => Math.max(width, Bun.stringWidth(cells[index] ?? "")),
      Math.max(widthMin, Bun.stringWidth(title)),
    )
  );
}

function pad(text: string, width: number, align: Column["align"]): string {
  const blanks = " ".repeat(Math.max(0, width - Bun.stringWidth(text)));
  return align === "left" ? text + blanks : blanks + text;
}
