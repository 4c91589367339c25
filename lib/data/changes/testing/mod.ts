/** Builds and compares folders, for the tests of everything that copies one. */
export { describeTree } from "./describe_tree.ts";
export { writeSampleTree } from "./sample_tree.ts";
