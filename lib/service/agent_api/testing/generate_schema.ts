import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { assert } from "../../../base/mod.ts";
import type { Schema } from "../../../schema/mod.ts";
import { readService } from "../../../schema/typescript/mod.ts";

const FOLDER = join(import.meta.dir, "..");
const CALLER_TAGS = ["@local", "@remote", "@process"];
const TAGS = [...CALLER_TAGS, "@unsandboxed", "@idempotent"];
const INTERFACE = /^export interface (\w+Api) \{$(.*?)^\}/gms;
/** A docstring, a name, the rest of the signature, and the comment behind it. */
const SIGNATURE = /^ {2}(?:\/\*\*((?:[^*]|\*(?!\/))*)\*\/\s+)?(\w+)\([^]*?;(?: \/\/ (.*))?$/gm;

/** What the text of an interface says of a method. */
export interface Declaration {
  readonly name: string;
  /** The name of its interface. */
  readonly api: string;
  readonly doc: string;
  readonly tags: readonly string[];
}

/** The texts of `schema.json` with every method, of `process_schema.json` with those of `@process`, and of `method_lists.json`. */
export async function generateSchemas(): Promise<{ readonly [file: string]: string }> {
  const files = readdirSync(FOLDER).filter((file) => file.endsWith("_api.ts")).sort();
  const all = files.flatMap((file) => declarationsIn(readFileSync(join(FOLDER, file), "utf8")));
  const tagged = (tag: string) => all.filter(({ tags }) => tags.includes(tag));
  const whole = await schemaOf(all);
  const part = await schemaOf(tagged("@process"));
  const lists = {
    remote: namesOf(tagged("@remote")),
    sandboxed: namesOf(tagged("@process").filter(({ tags }) => !tags.includes("@unsandboxed"))),
    interfaces: Object.fromEntries([...Map.groupBy(all, ({ api }) => api)].map(([api, its]) => [api, namesOf(its)])),
  };
  return {
    "schema.json": textOf(whole),
    "process_schema.json": textOf({ ...part, partOf: { species: whole.species, methods: namesOf(all) } }, isDoc),
    "method_lists.json": textOf(lists),
  };
}

/** The methods of the interfaces `…Api` in a source text. Throws for an unknown tag, and unless tags say who may call. */
export function declarationsIn(text: string): Declaration[] {
  return [...text.matchAll(INTERFACE)].flatMap(([, api = "", members = ""]) =>
    [...members.matchAll(SIGNATURE)].map(([, comment = "", name = "", behind]) => {
      const tags = behind?.split(" ") ?? [];
      const callers = tags.filter((tag) => CALLER_TAGS.includes(tag));
      assert(tags.every((tag) => TAGS.includes(tag)), `the tags of ${name} are among ${TAGS.join(" ")}`);
      assert(callers.length > 0, `a comment behind ${name} says who may call it: ${CALLER_TAGS.join(" ")}`);
      assert(callers.length === 1 || !callers.includes("@local"), `${name} is @local, and so for no other caller`);
      return { name, api, tags, doc: comment.replace(/^[ \t]*\*? ?/gm, "").trim() };
    })
  );
}

function namesOf(declarations: readonly Declaration[]): string[] {
  return declarations.map(({ name }) => name).sort();
}

async function schemaOf(declarations: readonly Declaration[]): Promise<Schema> {
  const folder = mkdtempSync(join(tmpdir(), "cell-surface-"));
  try {
    const surface = join(folder, "surface.ts");
    writeFileSync(surface, surfaceText(namesOf(declarations)));
    const { schema } = await readService(surface, { name: "nucleus", remoteDeclarations: () => undefined });
    for (const { name, doc, tags } of declarations) {
      // A destructured export has no comment of its own.
      if (doc !== "") schema.methods[name]!.doc = doc;
      if (tags.includes("@idempotent")) schema.methods[name]!.idempotent = true;
    }
    return schema;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** `isLeftOut` picks what nobody reads. */
function textOf(schema: object, isLeftOut: (key: string, value: unknown) => boolean = () => false): string {
  return `${JSON.stringify(schema, (key, value) => (isLeftOut(key, value) ? undefined : value), 2)}\n`;
}

/** A property that is called "doc" has a type, which is no text. */
function isDoc(key: string, value: unknown): boolean {
  return key === "doc" && typeof value === "string";
}

/** The methods as the exports of a service's file: the agent itself is an object that needs a running node. */
function surfaceText(names: readonly string[]): string {
  return `import type { AgentMethods } from ${JSON.stringify(join(FOLDER, "agent_methods.ts"))};
declare const api: AgentMethods;
export const { ${names.join(", ")} } = api;
`;
}
