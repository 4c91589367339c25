/** An import with a list of names, as the runtime's compiler prints it. */
const NAMED_IMPORT = /^import (?:[\w$]+, )?\{([^}]*)\} from ("[^"\n]+");/gm;
/**
 * The source of a function that resolves a class, and returns `Object` for an interface or a class whose module is
 * still loading.
 */
const LOOK_UP = "((find) => { try { return find() ?? Object; } catch { return Object; } })";

/**
 * Rewrites compiled code so that names which only decorator metadata uses need not exist. tsc knows which of them are
 * interfaces, and imports none of those. A compiler that sees one file imports them all, and the module would not load. Lines
 * stay where they are, for the source map.
 */
export function withLooseMetadata(compiled: string): string {
  const loose: { guard: string; value: string }[] = [];
  const code = compiled.replace(NAMED_IMPORT, (statement: string, list: string, specifier: string, offset: number) => {
    const module = `__cell_types_${offset}`;
    const before = loose.length;
    const kept = list.split(",").map((entry) => {
      const [name = "", local = name] = entry.trim().split(" as ");
      const guard = `typeof ${local} === "undefined" ? Object : ${local}`;
      if (!compiled.includes(guard) || isUsed(local, compiled.replace(statement, "").replaceAll(guard, ""))) {
        return `${entry},`;
      }
      loose.push({ guard, value: `${LOOK_UP}(() => ${module}.${name})` });
      return entry.replace(/[^\n]/g, "");
    });
    if (loose.length === before) return statement;
    return `${statement.replace(list, () => kept.join(""))} import * as ${module} from ${specifier};`;
  });
  return loose.reduce((text, { guard, value }) => text.replaceAll(guard, () => value), code);
}

function isUsed(name: string, code: string): boolean {
  return new RegExp(`(?<![\\w$"])${name.replaceAll("$", "\\$&")}(?![\\w$])`).test(code);
}
