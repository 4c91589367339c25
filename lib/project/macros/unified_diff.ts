const CONTEXT_LINES = 2;
/** The maximum number of line pairs to compare. Beyond it, the whole differing section is shown as replaced. */
const PAIRS_MAX = 4_000_000;

/** Returns a unified diff of two texts. An undefined text means that the file does not exist. */
export function lineDifference(name: string, before: string | undefined, after: string | undefined): string[] {
  const edits = editsOf(linesOf(before), linesOf(after));
  const lines = [`--- ${before === undefined ? "/dev/null" : name}`, `+++ ${after === undefined ? "/dev/null" : name}`];
  const isShown = edits.map((_, at) =>
    edits.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1).some((edit) => edit[0] !== " ")
  );
  const passed = { old: 0, new: 0 };
  for (let start = 0, end = 0; start < edits.length; start = end) {
    while (isShown[end] === isShown[start]) end++;
    const run = edits.slice(start, end);
    const removed = run.filter((edit) => edit[0] !== "+").length;
    const added = run.filter((edit) => edit[0] !== "-").length;
    if (isShown[start]) {
      lines.push(`@@ -${range(passed.old, removed)} +${range(passed.new, added)} @@`);
      for (const edit of run) lines.push(edit);
    }
    passed.old += removed;
    passed.new += added;
  }
  return lines;
}

function range(passed: number, count: number): string {
  return `${count === 0 ? passed : passed + 1},${count}`;
}

function linesOf(text: string | undefined): string[] {
  return text === undefined || text === "" ? [] : text.replace(/\n$/, "").split("\n");
}

/** Returns every line of both texts, prefixed with " ", "-" or "+". */
function editsOf(a: readonly string[], b: readonly string[]): string[] {
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  let tail = 0;
  while (head < shorter && a[head] === b[head]) head++;
  while (head + tail < shorter && a.at(-1 - tail) === b.at(-1 - tail)) tail++;
  const middle = middleEdits(a.slice(head, a.length - tail), b.slice(head, b.length - tail));
  return [...marked(" ", a.slice(0, head)), ...middle, ...marked(" ", a.slice(a.length - tail))];
}

/** Diffs two lists of lines by their longest common subsequence. */
function middleEdits(a: readonly string[], b: readonly string[]): string[] {
  if (a.length * b.length > PAIRS_MAX) return [...marked("-", a), ...marked("+", b)];
  const width = b.length + 1;
  const common = new Uint16Array((a.length + 1) * width);
  const from = (i: number, j: number) => common[i * width + j]!;
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      common[i * width + j] = a[i] === b[j] ? from(i + 1, j + 1) + 1 : Math.max(from(i + 1, j), from(i, j + 1));
    }
  }
  const edits: string[] = [];
  let i = 0;
  let j = 0;
  while (i < a.length && j < b.length) {
    if (a[i] === b[j]) {
      edits.push(` ${a[i++]}`);
      j++;
    } else edits.push(from(i + 1, j) >= from(i, j + 1) ? `-${a[i++]}` : `+${b[j++]}`);
  }
  return [...edits, ...marked("-", a.slice(i)), ...marked("+", b.slice(j))];
}

function marked(mark: string, lines: readonly string[]): string[] {
  return lines.map((line) => mark + line);
}
