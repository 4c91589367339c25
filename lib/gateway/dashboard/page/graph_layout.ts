/**
 * A layered drawing of a directed graph (Sugiyama, Tagawa and Toda): callers before the services that they call. Boxes stand
 * in every second layer. An arrow has a slot of its own in each layer that it crosses, and its label takes the first one, so
 * no label covers a box, a label or another arrow.
 */

/** The number of layout passes that reorder the boxes within layers. As many further passes straighten the arrows. */
const SWEEPS = 8;
/** The width reserved for an arrow that only crosses a layer. */
const PASSING = 8;

/**
 * A size in the drawing. `along` is measured in the direction from callers to callees, and `across` at a right angle to
 * that.
 */
export interface Size {
  readonly along: number;
  readonly across: number;
}

/** A point in the drawing, such as the center of a box. */
export type Spot = Size;

/** The graph to draw. Both ends of each arrow are among the boxes, and differ. */
export interface Graph {
  readonly boxes: ReadonlyMap<string, Size>;
  readonly arrows: readonly { readonly from: string; readonly to: string; readonly label: Size }[];
  /** The space between neighboring boxes and labels. */
  readonly gap: Size;
}

/** The computed positions of a graph's boxes and arrows. */
export interface Layout {
  readonly size: Size;
  readonly boxes: ReadonlyMap<string, Spot>;
  /** The arrows, in the graph's order. `way` is the path from the edge of the caller's box to that of the callee. */
  readonly arrows: readonly { readonly way: readonly Spot[]; readonly label: Spot }[];
}

interface Slot {
  readonly size: Size;
  readonly before: Slot[];
  readonly after: Slot[];
  readonly layer: number;
  across: number;
}

/** Lays out a graph. The result is deterministic. */
export function layOut({ boxes, arrows, gap }: Graph): Layout {
  const ranks = ranksOf([...boxes.keys()], arrows);
  const layers: Slot[][] = [];
  const add = (layer: number, size: Size): Slot => {
    const slot = { size, before: [], after: [], layer, across: 0 };
    (layers[layer] ??= []).push(slot);
    return slot;
  };
  const slots = new Map([...boxes].map(([name, size]) => [name, add(2 * ranks.get(name)!, size)]));
  const chains = arrows.map(({ from, to, label }) => {
    const [first, last] = [slots.get(from)!, slots.get(to)!].sort((a, b) => a.layer - b.layer) as [Slot, Slot];
    const chain = [first];
    for (let layer = first.layer + 1; layer <= last.layer; layer++) {
      const slot = layer === last.layer ? last : add(layer, chain.length === 1 ? label : { along: 0, across: PASSING });
      chain.at(-1)!.after.push(slot);
      slot.before.push(chain.at(-1)!);
      chain.push(slot);
    }
    return { chain, isBack: first !== slots.get(from) };
  });
  arrange(layers, gap.across);

  const depths = layers.map((layer) => Math.max(...layer.map(({ size }) => size.along)));
  const starts = depths.map((_, layer) => depths.slice(0, layer).reduce((sum, depth) => sum + depth + gap.along, 0));
  const all = layers.flat();
  const least = Math.min(...all.map(({ across, size }) => across - size.across / 2));
  const spot = ({ layer, across }: Slot, offset = 0): Spot => (
    { along: starts[layer]! + depths[layer]! / 2 + offset, across: across - least }
  );
  return {
    size: {
      along: starts.at(-1)! + depths.at(-1)!,
      across: Math.max(...all.map(({ across, size }) => across + size.across / 2)) - least,
    },
    boxes: new Map([...slots].map(([name, slot]) => [name, spot(slot)])),
    arrows: chains.map(({ chain, isBack }) => {
      const through = chain.slice(1, -1).flatMap((slot) =>
        [-1, 1].map((side) => spot(slot, side * depths[slot.layer]! / 2))
      );
      const first = chain[0]!;
      const last = chain.at(-1)!;
      const way = [spot(first, first.size.along / 2), ...through, spot(last, -last.size.along / 2)];
      return { way: isBack ? way.reverse() : way, label: spot(chain[1]!) };
    }),
  };
}

/** Ranks each box by the longest path to it. An arrow that closes a cycle counts as reversed. */
function ranksOf(names: readonly string[], arrows: Graph["arrows"]): Map<string, number> {
  const called = Map.groupBy(arrows, ({ from }) => from);
  const order: string[] = [];
  const seen = new Set<string>();
  const visit = (name: string): void => {
    if (seen.has(name)) return;
    seen.add(name);
    for (const { to } of called.get(name) ?? []) visit(to);
    order.unshift(name);
  };
  for (const name of [...names.filter((name) => arrows.every(({ to }) => to !== name)), ...names]) visit(name);
  const neighboursOf = (name: string) => arrows.flatMap(({ from, to }) => to === name ? from : from === name ? to : []);
  const ranks = new Map<string, number>();
  for (const name of order) {
    ranks.set(name, Math.max(-1, ...neighboursOf(name).map((other) => ranks.get(other) ?? -1)) + 1);
  }
  // Move a box without callers to the rank just before its nearest callee, to keep its arrows short.
  for (const name of order.filter((one) => ranks.get(one) === 0 && called.has(one))) {
    ranks.set(name, Math.min(...neighboursOf(name).map((other) => ranks.get(other)!)) - 1);
  }
  return ranks;
}

/**
 * Moves each slot toward the center of its neighbors. The first sweeps reorder the layers; the later ones only shift
 * slots.
 */
function arrange(layers: Slot[][], gap: number): void {
  for (const layer of layers) place(layer, layer.map(() => 0), gap);
  for (let sweep = 0; sweep < 2 * SWEEPS; sweep++) {
    const isDown = sweep % 2 === 0;
    const sorts = sweep < SWEEPS;
    for (const layer of isDown ? layers : layers.toReversed()) {
      const preferred = ({ before, after, across }: Slot): number => {
        const neighbours = sorts ? (isDown ? before : after) : [...before, ...after];
        return neighbours.length === 0
          ? across
          : neighbours.reduce((sum, one) => sum + one.across, 0) / neighbours.length;
      };
      if (sorts) layer.sort((a, b) => preferred(a) - preferred(b));
      place(layer, layer.map(preferred), gap);
    }
  }
}

/**
 * Puts the slots as near to their preferred positions as their order and the space allow: neighbours that collide move as one.
 */
function place(layer: readonly Slot[], preferences: readonly number[], gap: number): void {
  const offsets = layer.map((slot, at) =>
    layer.slice(0, at).reduce((sum, { size }) => sum + size.across + gap, slot.size.across / 2)
  );
  const groups: { count: number; shift: number }[] = [];
  for (const [at, preferred] of preferences.entries()) {
    let group = { count: 1, shift: preferred - offsets[at]! };
    while (groups.length > 0 && groups.at(-1)!.shift > group.shift) {
      const { count, shift } = groups.pop()!;
      group = {
        count: count + group.count,
        shift: (shift * count + group.shift * group.count) / (count + group.count),
      };
    }
    groups.push(group);
  }
  const shifts = groups.flatMap(({ count, shift }) => new Array<number>(count).fill(shift));
  for (const [at, slot] of layer.entries()) slot.across = offsets[at]! + shifts[at]!;
}
