import type { PatternNode } from "./parse_pattern.ts";

/**
 * An upper bound on the paths that a backtracking engine may try on n characters: `ways` times (n + 1)^`loops`.
 * Infinite `ways` means faster than polynomial growth.
 */
export interface Cost {
  ways: number;
  loops: number;
}

/**
 * The number of characters that a regex may examine per unit of `Cost.ways`. Longer matching paths cost proportionally
 * more.
 */
const WAY_LENGTH_MAX = 64;

/**
 * Estimates the worst-case backtracking cost of a pattern. Unless it is anchored at the start, that includes trying
 * every start position.
 */
export function costOf(node: PatternNode): Cost {
  const { ways, loops } = costOfNode(node);
  const cost = { ways: ways * Math.max(1, lengthOf(node) / WAY_LENGTH_MAX), loops };
  return beginsAtStart(node) ? cost : { ...cost, loops: loops + 1 };
}

/** Returns how many consecutive characters a pattern examines, apart from unbounded repetitions: 1000 for `a{1000}`. */
function lengthOf(node: PatternNode): number {
  switch (node.kind) {
    case "character":
    case "assertion":
      return 1;
    case "sequence":
    case "irregular":
      return node.items.reduce((length, item) => length + lengthOf(item), 0);
    case "choice":
      return node.options.reduce((length, option) => Math.max(length, lengthOf(option)), 0);
    case "repeat":
      return lengthOf(node.item) * (node.greatest === Infinity ? node.least + 1 : node.greatest);
  }
}

function costOfNode(node: PatternNode): Cost {
  switch (node.kind) {
    case "character":
    case "assertion":
      return { ways: 1, loops: 0 };
    case "irregular":
      // A backreference looks at as many characters as its group has matched.
      return node.items.length === 0 ? { ways: 1, loops: 1 } : product(node.items.map(costOfNode));
    case "sequence":
      return product(node.items.map(costOfNode));
    case "choice": {
      const { ways, loops } = product(node.options.map(costOfNode));
      return { ways: ways * node.options.length, loops };
    }
    case "repeat": {
      const { ways, loops } = costOfNode(node.item);
      const hasChoices = ways > 1 || loops > 0;
      if (node.greatest === Infinity) return { ways: hasChoices ? Infinity : ways, loops: 1 };
      const choices = node.greatest - node.least + 1;
      return { ways: choices * ways ** node.greatest, loops: loops * node.greatest };
    }
  }
}

function product(costs: Cost[]): Cost {
  return costs.reduce((all, { ways, loops }) => ({ ways: all.ways * ways, loops: all.loops + loops }), {
    ways: 1,
    loops: 0,
  });
}

function beginsAtStart(node: PatternNode): boolean {
  switch (node.kind) {
    case "assertion":
      return node.source === "^";
    case "sequence":
      return node.items.length > 0 && beginsAtStart(node.items[0]!);
    case "choice":
      return node.options.every(beginsAtStart);
    default:
      return false;
  }
}

/** The longest string on which the cost stays within `waysMax`. */
export function lengthWithin({ ways, loops }: Cost, waysMax: number): number {
  if (ways > waysMax) return -1;
  return loops === 0 ? Infinity : Math.floor((waysMax / ways) ** (1 / loops)) - 1;
}
