/**
 * Generates random values of a type. `random_value.ts` draws them, often at the limits of the type and of the wire
 * format. `constrained_value.ts` makes them satisfy the constraints in `checks` too.
 */
export { randomValue } from "./random_value.ts";
