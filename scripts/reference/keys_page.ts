/** The references of `cell.toml` and `node.toml`, from their tables of keys. */
import { DAY, GIB, HOUR, KIB, MINUTE, orElse, SECOND } from "../../lib/base/mod.ts";
import { type ListenAddress, NODE_KEYS } from "../../lib/host/home/mod.ts";
import { type Key, type KeyTable, rowsOf } from "../../lib/host/toml/mod.ts";
import { APP_KEYS } from "../../lib/project/app/mod.ts";
import { CELL_KEYS } from "../../lib/package/config/cell_keys.ts";

/** One page: its keys, and the prose around them. */
interface Page {
  readonly file: string;
  readonly keys: KeyTable;
  readonly introduction: string;
  /** The opening of each table's section. */
  readonly tables: { readonly [table: string]: string };
}

/** The pages, by their paths from the root of the repository. */
export const KEY_PAGES: { readonly [path: string]: Page } = {
  "docs/reference/cell-toml.md": {
    file: "cell.toml",
    keys: { ...CELL_KEYS, ...APP_KEYS },
    introduction:
      "`cell.toml` stands beside a service's source, in any letter case. An option is one of `cell deploy`, and wins over its key. " +
      "[deploying.md](../operating/deploying.md#celltoml) has an example, and says which settings a later deploy keeps.",
    tables: {
      app: "This table makes the folder an [application](../operating/applications.md). Such a file has no `[cell]`.",
      "cell.biology": "The number of instances. Each target is per instance: [scaling.md](../operating/scaling.md).",
      "cell.health": "A [health check that is a command](../services/programs.md#a-command-as-the-check).",
      "cell.access": "Without this table every service may call.",
      "cell.routing":
        "How all callers call this service: [routing.md](../operating/routing.md). A table `[cell.routing.NAME]` " +
        "has the same keys for this service's own calls of NAME, and wins over what NAME says.",
      "cell.capsid":
        "The [sandbox](../operating/sandbox.md) and its [limits](../operating/resources.md). Without this table, a service sees only its own files.",
      "cell.cluster": "Where the service runs: [placement.md](../cluster/placement.md).",
      "cell.dependencies.NAME":
        "A [service of the registry](../cluster/registry-install.md#dependencies) that the code " +
        "imports as NAME. A table `[cell.NAME]` with an `authority` means the same, under any name but `env`.",
    },
  },
  "docs/reference/node-toml.md": {
    file: "node.toml",
    keys: NODE_KEYS,
    introduction:
      "`node.toml` stands in the [home](home.md) of a node, in any letter case. `cell init` or the first `cell up` writes it, " +
      "and `cell restart nucleus` reads it again.",
    tables: {
      node: "The options are those of `cell init`.",
      network: "How the node listens to the others and finds them: [network.md](../cluster/network.md).",
      gateway:
        "With this table the agent keeps a [gateway](../operating/gateway.md) running. A port alone means loopback. " +
        "The options are those of `cell gateway`.",
      registry: "What the node accepts from the [registry](../cluster/registry-trust.md). A change needs no restart.",
    },
  },
};

/** The Markdown blocks of a page. */
export function keysPage({ file, keys, introduction, tables }: Page): string[] {
  const sections = [...Map.groupBy(rowsOf(keys), ({ path }) => path.slice(0, path.lastIndexOf(".")))];
  return [
    "<!-- `make reference` writes this page from the table of keys. Change that table. -->",
    `# The keys of ${file}`,
    introduction,
    ...sections.flatMap(([table, rows]) => [`## \`[${table}]\``, tables[table] ?? [], ...rows.map(entryOf)].flat()),
  ];
}

function entryOf(row: Key): string {
  const byDefault = row.unset ?? writtenDefault(row);
  const isEmpty = byDefault === "`[]`" || byDefault === "`{}`";
  const facts = [
    valueText(row, byDefault),
    row.isRequired ? "Required" : byDefault && !isEmpty && `Default: ${byDefault}`,
    row.option && `Option: \`${/--[\w-]+/.exec(row.option)![0]}\``,
  ];
  return `### \`${row.path.split(".").at(-1)}\`\n\n${row.doc}\n\n${facts.filter(Boolean).join(". ")}.`;
}

/** What the key's error says that it expects, without the words that an example or the default makes plain. */
function valueText({ type: { expected } }: Key, byDefault: string | undefined): string | undefined {
  if (expected === "true or false" && /^`(true|false)`$/.test(byDefault ?? "")) return undefined;
  return (expected.includes('"') ? expected.replace(" in quotes", "") : expected)
    .replace(/\{.*\}|\[.*?\](?!")|\(\) => number|"[^"]*"/g, "`$&`")
    .replace(/^(?:an? [a-z]+(?: zone)?,? such as|a list of [a-z]+ such as(?= `\[))/, "Example:")
    .replace(/^(?!true)./, (letter) => letter.toUpperCase());
}

/** The default as a user would write it: the first spelling that the key's own parser reads as the default. */
function writtenDefault({ path, type, default: value }: Key): string | undefined {
  if (value === undefined) return undefined;
  const { host, port } = value as ListenAddress;
  const amounts = Object.entries({ GiB: GIB, KiB: KIB, d: DAY, h: HOUR, m: MINUTE, s: SECOND })
    .filter(([, size]) => Number(value) > 0 && Number(value) % size === 0)
    .map(([unit, size]) => `${Number(value) / size}${unit}`);
  const found = [false, value, `${host}:${port}`, port, ...amounts]
    .find((spelling) => Bun.deepEquals(orElse(() => type.read(spelling), undefined), value));
  if (found === undefined) throw new Error(`writing the reference: found no spelling of the default of ${path}`);
  return `\`${JSON.stringify(found)}\``;
}
