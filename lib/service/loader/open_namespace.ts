/**
 * The names for which a "cell:NAME" module never invents a remote function, because JavaScript or the runtime treats an
 * object with such a property specially.
 */
const HOOKS: ReadonlySet<string> = new Set(["then", "toJSON", "toString", "valueOf", "default", "__esModule"]);

/** For each module specifier, the function that supplies the names that the module does not export. */
const fallbacks = new Map<string, (name: string) => unknown>();

/**
 * Makes a module's namespace object return `fallback(name)` for every name that it does not export. A module's exports
 * are fixed when it is loaded, but the methods of a service that is not running may be unknown then.
 *
 * A module cannot be a proxy. But in this runtime all namespaces share a prototype, so a proxy behind that prototype
 * sees every name that a namespace lacks. It answers only for the modules passed to this function.
 */
export function openNamespace(specifier: string, fallback: (name: string) => unknown): void {
  if (fallbacks.size === 0) interceptMissingExports();
  fallbacks.set(specifier, fallback);
}

function interceptMissingExports(): void {
  const load = process.getBuiltinModule("node:module").createRequire("/");
  const get = (_target: object, name: string | symbol, namespace: unknown): unknown => {
    if (typeof name === "symbol" || HOOKS.has(name)) return undefined;
    for (const [specifier, fallback] of fallbacks) {
      if (load.cache[specifier]?.exports === namespace) return fallback(name);
    }
    return undefined;
  };
  Object.setPrototypeOf(Object.getPrototypeOf(load("cell")), new Proxy(Object.create(null), { get }));
}
