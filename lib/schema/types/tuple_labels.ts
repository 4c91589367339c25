/**
 * A replacer for `JSON.stringify` that leaves out the labels of tuples, which do not make two types different. A
 * property that is called `label` stays, because its description is an object.
 */
export function omitLabels(name: string, value: unknown): unknown {
  return name === "label" && typeof value === "string" ? undefined : value;
}
