import { afterAll, expect, test } from "bun:test";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { userInfo } from "node:os";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { parseGitAddress, RemoteGitRepository } from "../../lib/registry/git/mod.ts";
import { git, GitServer } from "../../lib/registry/git/testing/mod.ts";
import { AuthorMachine, releasesIn } from "./author_machine.ts";

const SSHD = "/usr/sbin/sshd";

const server = new GitServer();
afterAll(() => server[Symbol.asyncDispose]());

/** The variables with which ssh reaches an sshd of its own through pipes, for every host. It admits the key "user". */
async function openSsh(key: "user" | "stranger"): Promise<Record<string, string>> {
  const at = (name: string): string => join(server.folder, name);
  for (const name of ["host", key].filter((name) => !existsSync(at(name)))) {
    await Bun.$`ssh-keygen -q -t ed25519 -N "" -f ${at(name)}`;
  }
  // As root, sshd demands the empty folder that its service makes.
  if (userInfo().uid === 0) mkdirSync("/run/sshd", { recursive: true, mode: 0o755 });
  await Bun.write(
    at("sshd_config"),
    `HostKey ${at("host")}\nAuthorizedKeysFile ${at("user.pub")}\nStrictModes no\nPasswordAuthentication no\n` +
      `KbdInteractiveAuthentication no\nPermitUserRC no\nSetEnv HOME=${server.folder}\nKexAlgorithms curve25519-sha256\n`,
  );
  await Bun.write(at("known_hosts"), `mirror ${readFileSync(at("host.pub"))}`);
  await Bun.write(
    at("ssh_config"),
    `ProxyCommand sh -c 'echo %p > ${at("port")}; exec ${SSHD} -i -E /dev/null -f ${at("sshd_config")}'\n` +
      `HostKeyAlias mirror\nUserKnownHostsFile ${at("known_hosts")}\nIdentityFile ${at(key)}\nIdentitiesOnly yes\n`,
  );
  return { GIT_SSH_COMMAND: `ssh -F ${at("ssh_config")}` };
}

test.skipIf(lacksTools(SSHD, "ssh"))(
  "a release is pushed and fetched through OpenSSH, whatever its path holds",
  async () => {
    await using alice = new AuthorMachine();
    await using bob = new AuthorMachine();
    const env = await openSsh("user");
    const { path } = server.create("it's $(here)!.git");
    const { authority, package: sha256 } = await alice.publish(alice.service("exchange", 42), [`localhost:${path}`], {
      env,
    });
    expect(releasesIn(path, authority)).toEqual(["exchange 1"]);
    git(path, "fsck", "--strict");

    await bob.cell(["registry", "trust", "alice", authority, "--mirror", `ssh://localhost:2222${encodeURI(path)}`]);
    const verified = await bob.cell(["registry", "verify", "exchange"], { env });
    expect(verified).toEqual({ exit: 0, stdout: `exchange 1: same bytes, ${sha256.slice(0, 8)}\n`, stderr: "" });
    expect(readFileSync(join(server.folder, "port"), "utf8")).toBe("2222\n");

    const missing = await alice.cell(AuthorMachine.words("exchange", ["localhost:/none.git"]), { env });
    expect(missing).toMatchObject({
      exit: 3,
      stderr: expect.stringContaining("does not appear to be a git repository"),
    });
    const refused = await alice.cell(AuthorMachine.words("exchange", [`localhost:${path}`]), {
      env: await openSsh("stranger"),
    });
    expect(refused).toMatchObject({ exit: 5, stderr: expect.stringContaining("Permission denied (publickey)") });
  },
);

test("an address that a stranger has named is not reached over ssh", async () => {
  const repository = new RemoteGitRepository(parseGitAddress("ssh://127.0.0.1:1/a.git"), { isAnonymous: true });
  await expect(repository.read("refs/heads/main", [""])).rejects.toThrow("only for an address that you named");
});
