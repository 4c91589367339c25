import { abridged, CellError } from "../../lib/base/mod.ts";
import type { SearchHit } from "../../lib/registry/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { countWithin } from "../options/parse_count.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { type Column, leftColumns, titledTable } from "../terminal/table.ts";
import { warn } from "../terminal/warn.ts";

const COLUMNS: readonly Column[] = [
  { title: "SERVICE", align: "left" },
  { title: "RELEASE", align: "right" },
  ...leftColumns(["AUTHOR", "PUBLISHED", "ABOUT"]),
];
const LIMIT_DEFAULT = 20;
const LIMIT_MAX = 1_000_000;
const ABOUT_LENGTH_MAX = 60;
/** The maximum number of problems to print. One unreachable mirror can affect hundreds of authors. */
const PROBLEMS_SHOWN_MAX = 10;

/** `cell registry search` */
export function searchCommand(): AnyCommand {
  return createSubcommand("search", "find services of trusted authors and the cluster", {
    description: "Find services by words of their name, methods, description or author. It covers the trusted " +
      "authors, and those whom other nodes of the cluster know.",
    examples: [
      ["cell registry search price", "in any letter case"],
      ["cell registry search alice price", "every word must match"],
      ["cell registry search", "all services"],
    ],
  })
    .argument("[words...]", "parts of words match, too")
    .option("--limit <count>", `list so many (default: ${LIMIT_DEFAULT})`, countWithin(1, LIMIT_MAX))
    .option("--json", "print [{ service, release, author, authority, ... }]")
    .action(async (words, { limit = LIMIT_DEFAULT, json }) => {
      const { searchRegistry, shortKey, knownAuthors } = await import("../../lib/registry/mod.ts");
      const { hits, isCut, warnings, failures } = await searchRegistry(words.join(" "), limit);
      warn(abridged(warnings, PROBLEMS_SHOWN_MAX));
      const rows = hits.map((hit) => row(hit, hit.author ?? `${shortKey(hit.release.authority)} (not trusted)`));
      if (json) await printJson(hits.map(shown));
      else if (hits.length > 0) await printLines(titledTable(COLUMNS, rows, stdoutStyle()));
      else if (knownAuthors().length === 0) say("nothing found; cell registry trust NAME KEY adds an author to search");
      else if (failures.length === 0) say("nothing found");
      if (isCut) say(`more than ${limit} services match; add a word, or raise --limit`);
      const gravest = failures.find(({ code }) => code !== "UNAVAILABLE") ?? failures[0];
      if (gravest === undefined) return;
      const messages = failures.map(({ message }) => message);
      throw new CellError(gravest.code, abridged(messages, PROBLEMS_SHOWN_MAX).join("\n"));
    });
}

function shown({ author, release }: SearchHit): object {
  const { service, authority, species, description = "", methods = [] } = release;
  return {
    service,
    release: release.release,
    author: author ?? null,
    authority,
    package: release.package,
    species,
    publishedAt: release.time,
    description,
    methods,
  };
}

function row({ release: { service, release, time, description, methods = [] } }: SearchHit, author: string): string[] {
  const about = [...(description || methods.join(", ")).trim().replace(/\s+/g, " ")];
  const cut = about.length > ABOUT_LENGTH_MAX ? [...about.slice(0, ABOUT_LENGTH_MAX - 3), "..."] : about;
  return [service, String(release), author, time.slice(0, "2026-01-31".length), cut.join("")];
}
