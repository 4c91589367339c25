import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { CellError } from "../../lib/base/mod.ts";
import { git, GitServer, PLAIN_GIT } from "../../lib/registry/git/testing/mod.ts";
import { authorPath } from "../../lib/registry/core/mod.ts";
import { signedLine, TestAuthor } from "../../lib/registry/core/testing/test_author.ts";
import { type Case, type CaseContext, compare, interleave, type Measurement } from "../harness/mod.ts";

const RELEASES = 20_000;
const RELEASES_OF_A_SERVICE = 5;
const ROUNDS = { warmUps: 1, rounds: 7 };

/** `cell registry search` on a machine that has no history yet, beside git's clone of the same mirror. */
export const registrySearch: Case = {
  name: "registry-search",
  summary: "the first search over 20,000 releases, beside `git clone --depth 1` of their mirror",
  needsBinary: true,
  async measure(context) {
    return [
      ...await searches(context, 700, { "one service matches": "service-77-x", "all match": "price" }),
      ...await searches(context, 1, { "all match": "price" }),
    ];
  },
};

async function searches(context: CaseContext, authors: number, words: Record<string, string>): Promise<Measurement[]> {
  const { resources, binary, progress } = context;
  await using server = new GitServer();
  const { path, url } = server.create("mirror.git");
  progress(`signing ${RELEASES} releases of ${authors} authors`);
  const authorities = fillMirror(resources.temporaryDirectory(), path, authors);
  const trusted = JSON.stringify(
    authorities.map((authority, index) => ({ name: `a${index}`, authority, mirrors: [url] })),
  );
  const search = (word: string): Promise<number> => {
    const home = resources.temporaryDirectory();
    mkdirSync(join(home, "registry"), { mode: 0o700 });
    writeFileSync(join(home, "registry", "trusted.json"), trusted);
    return runMs([binary, "registry", "search", word], { CELL_HOME: home }, "service-");
  };
  const clone = () =>
    runMs(["git", "clone", "--depth=1", "--branch=main", url, resources.temporaryDirectory()], PLAIN_GIT, "");
  const measurements: Measurement[] = [];
  for (const [title, word] of Object.entries(words)) {
    measurements.push(compare(await interleave(ROUNDS, () => search(word), clone), {
      metric: `${authors} ${authors === 1 ? "author" : "authors"}, ${title}`,
      unit: "ms",
      reference: "git clone --depth 1",
      target: { ratioMax: 3 },
    }));
  }
  return measurements;
}

/** Writes the histories in `folder`, pushes them to `repository`, and returns the authorities. */
function fillMirror(folder: string, repository: string, count: number): string[] {
  const authors = Array.from({ length: count }, (_, index) => TestAuthor.named(`author ${index}`));
  const files = authors.map(({ text }) => [text]);
  for (let index = 0; index < RELEASES; index++) {
    const serviceIndex = Math.floor(index / RELEASES_OF_A_SERVICE);
    const author = authors[serviceIndex % count]!;
    const lines = files[serviceIndex % count]!;
    const record = {
      number: lines.length + 1,
      previous: Bun.SHA256.hash(lines.at(-1)!.trimEnd(), "hex"),
      time: new Date(),
      ...author.releaseBody(`service-${serviceIndex}-x`, {
        release: index % RELEASES_OF_A_SERVICE + 1,
        package: Bun.SHA256.hash(String(index), "hex"),
        description: "Keeps the books of a shop.",
        methods: ["price", "order"],
      }),
    };
    lines.push(signedLine(JSON.stringify(record), [author.releaseKey]));
  }
  for (const [index, { authority }] of authors.entries()) {
    const path = join(folder, authorPath(authority));
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, files[index]!.join(""));
  }
  git(folder, "init", "--quiet", "--template=");
  git(folder, "add", ".");
  git(folder, "commit", "--quiet", "--message=Publish");
  git(folder, "push", "--quiet", repository, "HEAD:refs/heads/main");
  git(repository, "repack", "-a", "-d", "--quiet");
  return authors.map(({ authority }) => authority);
}

async function runMs(command: string[], env: Record<string, string>, expected: string): Promise<number> {
  const startedMs = performance.now();
  const child = Bun.spawn(command, { env: { ...process.env, ...env }, stderr: "pipe" });
  const [stdout, stderr, exit] = await Promise.all([child.stdout.text(), child.stderr.text(), child.exited]);
  if (exit === 0 && stdout.includes(expected)) return performance.now() - startedMs;
  throw new CellError("INTERNAL", `${command.join(" ")} failed:\n${stderr}`);
}
