import { readFileSync } from "node:fs";
import { basename, relative } from "node:path";
import { CellError } from "../../base/mod.ts";
import { type BuildInputs, CONFIG_FILE, type SourceEntry } from "../../package/mod.ts";
import { isExpansionFile, locate, type Problem, SchemaErrors } from "../../schema/typescript/mod.ts";
import { parseOpenName } from "../../service/mod.ts";

/**
 * The input files of a build by their path below the service's folder. Throws FAILED_PRECONDITION for anything that
 * another machine would not have, and `SchemaErrors` for imports of services that cell.toml does not list.
 */
export function reproducibleFiles({ folder, name, config }: SourceEntry, inputs: BuildInputs): string[] {
  const isInside = (path: string): boolean => path.startsWith(`${folder}/`);
  const refuse = (path: string | undefined, why: string, advice: string): void => {
    if (path === undefined) return;
    const message = `building ${name}: ${path} ${why}, so another machine could not build the same bytes. ${advice}`;
    throw new CellError("FAILED_PRECONDITION", message);
  };
  const above = `or publish the folder above, with a ${CONFIG_FILE} that says: [cell] entry = "FILE"`;
  refuse(
    [inputs.configFile ?? []].flat().find((path) => !isInside(path)),
    "applies from further up",
    `Put a tsconfig.json into ${folder} (it may be just {}), ${above}`,
  );
  refuse(
    inputs.links.find(isInside),
    "leads over a symbolic link",
    "Put a copy in its place. For packages: npm install --install-links, or pnpm install --node-linker=hoisted",
  );
  // Tolerate a package.json above the service's folder. The isolated build runs without it, so if it matters, that
  // build fails or reads different files.
  const outside = inputs.files.filter((path) => !isInside(path) && basename(path) !== "package.json");
  refuse(
    outside.find((path) => path.includes("/node_modules/")),
    "is installed further up",
    `Install the packages in ${folder} itself, ${above}`,
  );
  refuse(
    outside.find(isExpansionFile),
    "belongs to a project further up",
    `Put a tsconfig.json into ${folder} (it may be just {}) and run cell expand again, ${above}`,
  );
  refuse(outside[0], `lies outside of ${folder}`, `Move it there, ${above}`);
  const files = inputs.files.filter(isInside);
  // An import from the open network says whose service it is, if it has the key. No other machine knows a nickname.
  const isListed = (one: string): boolean =>
    parseOpenName(one)?.author.includes(":") ?? Object.hasOwn(config.dependencies ?? {}, one);
  const unlisted = inputs.services.filter((one) => one !== name && !isListed(one));
  if (unlisted.length > 0) throw new SchemaErrors(unlisted.map((service) => unlistedImport(service, files)));
  return files.map((path) => relative(folder, path));
}

function unlistedImport(service: string, files: readonly string[]): Problem {
  const specifier = `cell:${service}`;
  // Prefer a line of code to a mention in a comment.
  const patterns = ["^(?!\\s*(?://|/?\\*)).*", "^.*"].map((before) =>
    new RegExp(`${before}["'\`](?=${RegExp.escape(specifier)}["'\`])`, "m")
  );
  const sources = files.filter((file) => /\.[cm]?[jt]sx?$/.test(file)).map((file) => ({
    file,
    text: readFileSync(file, "utf8"),
  }));
  const places = patterns.flatMap((pattern) =>
    sources.flatMap(({ file, text }) => {
      const match = pattern.exec(text);
      return match === null ? [] : [{ file, ...locate(text, match.index + match[0].length, specifier.length) }];
    })
  );
  const open = parseOpenName(service);
  return {
    ...places[0] ?? { file: files[0]!, line: 1, column: 1, excerpt: "" },
    path: "",
    message: `${specifier} is imported, and ${CONFIG_FILE} does not say whose service that is`,
    hint: open
      ? `write "cell:ed25519:KEY/${open.service}", since other machines do not know ${open.author}`
      : `add to ${CONFIG_FILE}, below [cell.dependencies]: ${service} = { authority = "ed25519:...", mirrors = ["URL"] }`,
  };
}
