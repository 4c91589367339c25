/** The share that `5%`, `2.5 %`, `2,5 %` or `0.05` stands for; undefined for other text. It may be above 1. */
export function parsePercentage(text: string): number | undefined {
  const [, digits, percent] = /^\s*(\d+(?:[.,]\d+)?|\.\d+)\s*(%?)\s*$/.exec(text) ?? [];
  return digits === undefined ? undefined : Number(digits.replace(",", ".")) / (percent === "" ? 1 : 100);
}

/** A share as people read it: 0.05 is "5 %". */
export function formatPercentage(share: number): string {
  return `${Number((100 * share).toPrecision(3))} %`;
}
