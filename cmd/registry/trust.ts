import { stdoutStyle } from "../color.ts";
import { type AnyCommand, createSubcommand } from "../command.ts";
import { say } from "../stderr.ts";
import { printJson, printLines } from "../stdout.ts";
import { type Column, titledTable } from "../table.ts";
import { UsageError } from "../usage_error.ts";

const COLUMNS: readonly Column[] = ["NAME", "AUTHORITY", "MIRRORS"].map((title) => ({ title, align: "left" }));

/** `cell registry trust` */
export function trustCommand(): AnyCommand {
  return createSubcommand("trust", "trust an author's key, or list the trusted", {
    description: "Trust an author: its services can then be installed by name. Get the key from the author, not " +
      "from a mirror. Without a name, list the trusted authors.",
    examples: [
      ["cell registry trust alice ed25519:7a8f... --mirror github.com/acme/exchange", "the name is your choice"],
      ["cell registry trust alice --mirror git.example.org/cells", "one more mirror"],
      ["cell registry trust alice --remove", "installed services stay"],
    ],
  })
    .argument("[name]", "your name for the author")
    .argument("[key]", "the author's authority, as publish prints it")
    .option("-m, --mirror <url>", "a git repository with its services; repeatable", addMirror)
    .option("--remove", "stop trusting it; with --mirror, forget only that")
    .option("--json", "print { name, authority, mirrors }, or an array of them")
    .action(async (text, key, { mirror: mirrors = [], remove, json }) => {
      const registry = await import("../../lib/registry/mod.ts");
      if (text === undefined) {
        if (remove || mirrors.length > 0) throw new UsageError("which author? Name it before the options");
        const authors = registry.trustedAuthors();
        if (json) return await printJson(authors);
        if (authors.length === 0) return say("no author is trusted; cell registry trust NAME KEY trusts one");
        const rows = authors.map((author) => [author.name, author.authority, author.mirrors.join(", ") || "-"]);
        return await printLines(titledTable(COLUMNS, rows, stdoutStyle()));
      }
      const name = registry.authorNameOf(text);
      if (remove) return await registry.distrustAuthor(name, mirrors);
      const author = await registry.trustAuthor({ name, authority: registry.authorityOf(key), mirrors });
      if (json) return await printJson(author);
      say(`${name} is trusted: ${author.authority}`);
    });
}

function addMirror(text: string, before: string[] | undefined): string[] {
  return [...before ?? [], text];
}
