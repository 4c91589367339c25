/**
 * Random values of a type. `random_value.ts` draws them, often at the edges of what the type and the wire allow.
 * `constrained_value.ts` makes them keep the constraints in `checks`, too.
 */
export { randomValue } from "./random_value.ts";
