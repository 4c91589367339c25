/**
 * Bundles Cell's own code into one CommonJS file for Node 20, for the npm package and for the runtime of generated
 * TypeScript clients. It runs only while Cell is built.
 */
import { join } from "node:path";

const root = join(import.meta.dir, "../../..");

/** Polyfills for the functions that Node 20 lacks. They are local to the bundle, and leave the host's globals alone. */
const LATER_FUNCTIONS = {
  "Promise.withResolvers": `() => {
  const made = {};
  made.promise = new Promise((resolve, reject) => Object.assign(made, { resolve, reject }));
  return made;
}`,
  "Promise.try": "async (action, ...args) => action(...args)",
  "Map.groupBy": `(items, keyOf) => {
  const groups = new Map();
  for (const [index, item] of [...items].entries()) {
    const key = keyOf(item, index);
    if (groups.has(key)) groups.get(key).push(item);
    else groups.set(key, [item]);
  }
  return groups;
}`,
  "Object.groupBy": "(items, keyOf) => Object.setPrototypeOf(Object.fromEntries(Map$groupBy(items, keyOf)), null)",
};

/** Bundles a file of the project for Node 20, in a process of its own: a macro cannot call the bundler that has called it. */
export function bundledForNode(entry: string): string {
  const later = Object.entries(LATER_FUNCTIONS).map(([name, code]) => ({ name, code, own: name.replace(".", "$") }));
  const flags = ["--target=node", "--format=cjs", ...later.map(({ name, own }) => `--define=${name}=${own}`)];
  const built = Bun.spawnSync([process.execPath, "build", entry, ...flags], {
    cwd: root,
    stdout: "pipe",
    stderr: "pipe",
  });
  if (!built.success) throw new Error(`bundling ${entry} for Node failed:\n${built.stderr}`);
  // Node never reaches the FFI code, but an application's bundler would try to resolve the module.
  const code = built.stdout.toString().replaceAll('require("bun:ffi")', 'process.getBuiltinModule("bun:ffi")');
  return `"use strict";\n${later.map(({ own, code }) => `const ${own} = ${code};\n`).join("")}${code}`;
}
