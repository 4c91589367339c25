import { expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { skipsWithout } from "../../lib/base/testing/mod.ts";
import vectors from "../../docs/vectors/registry.json" with { type: "json" };
import { parseGitAddress, RemoteGitRepository } from "../../lib/registry/git/mod.ts";
import { GitServer } from "../../lib/registry/git/testing/mod.ts";
import { authorPath } from "../../lib/registry/mod.ts";
import { AuthorMachine } from "./author_machine.ts";
import { PYTHON } from "./install_tools.ts";

const withVerifier = test.skipIf(!existsSync(PYTHON) && skipsWithout("the Python packages of the verifier"));
const command = [PYTHON, "-B", join(import.meta.dir, "verifier/verify_mirror.py")];

withVerifier("the verifier in Python judges every vector as cell does", async () => {
  await using machine = new AuthorMachine();
  const file = join(import.meta.dir, "../../docs/vectors/registry.json");
  const { stdout, stderr } = await machine.cell(["--vectors", file], { command });
  expect(stderr).toBe("");
  expect(JSON.parse(stdout)).toEqual({
    histories: Object.fromEntries(vectors.histories.map((one) => [one.name, !("fault" in one)])),
    relations: Object.fromEntries(vectors.relations.map(({ name, relation }) => [name, relation])),
  });
});

withVerifier("the verifier in Python accepts what was published, and notices changes", async () => {
  await using server = new GitServer();
  await using alice = new AuthorMachine();
  const { path, url } = server.create("mirror.git");
  await alice.publish(alice.service("exchange", 1), [url]);
  const { authority, package: sha256 } = await alice.publish(alice.service("exchange", 2), [url]);
  expect((await alice.cell(["registry", "withdraw", "exchange", "1", "--reason", "größer"])).exit).toBe(0);
  expect((await alice.cell(["registry", "alive"])).exit).toBe(0);
  const verify = () => alice.cell([path, authority], { command });
  expect(await verify()).toEqual({ exit: 0, stdout: "exchange 1: valid\nexchange 2: valid\n5 lines\n", stderr: "" });

  const repository = new RemoteGitRepository(parseGitAddress(path));
  const ref = `refs/cell/package/${sha256}`;
  await repository.snapshot(
    ref,
    new Map(await repository.read(ref, [""])).set("service.js", Buffer.from("other")),
    "Other",
  );
  expect(await verify()).toMatchObject({ exit: 1, stderr: `invalid: ${ref}: other files\n` });

  const changed = readFileSync(join(alice.home, "registry", authorPath(authority)), "utf8").replace(
    "größer",
    "kleiner",
  );
  await repository.change(
    "refs/heads/main",
    authorPath(authority),
    async () => ({ content: Buffer.from(changed), message: "Other" }),
  );
  expect(await verify()).toMatchObject({ exit: 1, stderr: "invalid: line 4: a signature is wrong\n" });
});
