/** Finds the data that a program keeps outside its folder. It cannot write there, and may still pass its health check. */
import { basename } from "node:path";
import type { Todo } from "../proposal/mod.ts";
import type { Source } from "./sources.ts";

/** After `+` or PHP's `.`, a string only continues a path. SQLAlchemy's third slash is no part of the path. */
const STRING_START = /(?<![+.]\s{0,20})["'`](file:|jdbc:sqlite:|sqlite:\/\/\/|sqlite:(?!\/\/)|)/.source;
const OUTSIDE = /\/(?:data|var|srv|opt|mnt|app|home|storage|db|config)\/|(?:\.\/)?\.\.\//.source;
const DATABASE = new RegExp(`${STRING_START}((?:${OUTSIDE})[\\w./-]*\\.(?:db3?|sqlite3?))["'\`?]`);
const FOLDER = /(?<![+.]\s{0,20})["'`]()(\/(?:data|var\/(?:lib|log|data)|srv|mnt)(?:\/[\w./-]*)?)["'`]/;
/** Tells a folder from a route such as `/data`. */
const WRITES = /mkdir|makedirs|create_dir|writeFile|file_put_contents|(?:data|upload|storage|db)s?_?(?:dir|folder)/i;
/** Matches a line whose strings count from another folder. */
const JOINS = /__dirname|import\.meta|__DIR__|__file__|\b(?:join|resolve)\((?!["'`]\/)/i;
const VARIABLE =
  /(?:["']|\benv\.)((?:[A-Z\d]+_)*(?:DB|DATA|DATABASE|SQLITE|STORAGE|UPLOADS?)(?:_(?:URL|URI|PATH|FILE|DIR))?)\b/g;
/** The number of lines above a default in which the code may read the variable that replaces it. */
const LINES_ABOVE_MAX = 12;

/** Asks to move the first database, and the first other path, that the sources write outside the service's folder. */
export function outsideDataTodos(sources: readonly Source[]): Todo[] {
  const found = [
    firstPath(sources, (line) => DATABASE.exec(line)),
    firstPath(sources, (line) => WRITES.test(line) && !DATABASE.test(line) ? FOLDER.exec(line) : null),
  ];
  return found.filter((one) => one !== undefined);
}

function firstPath(sources: readonly Source[], find: (line: string) => RegExpExecArray | null): Todo | undefined {
  for (const source of sources) {
    const lines = source.text.split("\n");
    const index = lines.findIndex((line) => find(line) !== null && !JOINS.test(line));
    if (index === -1) continue;
    const [, scheme, path] = find(lines[index]!)!;
    const near = lines.slice(Math.max(0, index - LINES_ABOVE_MAX), index + 1).join("\n");
    const variable = [...near.matchAll(VARIABLE)].at(-1)?.[1];
    const inside = scheme + basename(path!);
    return {
      text: `${path} lies outside the service's folder, where a node lets it write nothing. Change it to ${inside}` +
        (variable === undefined ? "." : `, or if ${variable} replaces it, set below [cell.env]:`),
      lines: variable === undefined ? [] : [`${variable} = "${inside}"`],
      at: `${source.path}:${index + 1}`,
      isEssential: true,
    };
  }
  return undefined;
}
