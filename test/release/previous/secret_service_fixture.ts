/** A kept service that tells its code, its variable and its secret. */
import { basename } from "node:path";
import { type ClusterNode, until } from "../../harness/mod.ts";

/** What an instance of the service `vault` sees. */
export interface VaultView {
  code: string;
  color: string | null;
  password: string | null;
}

/** Deploys a release of `vault` whose code is called `code`, with the variable COLOR. Resolves when it is rolled out. */
export async function deployVault(node: ClusterNode, code: string, color: string, ...args: string[]): Promise<void> {
  const source = `
export function view(): { code: string; color: string | null; password: string | null; folder: string } {
  const { COLOR = null, PASSWORD = null } = process.env;
  return { code: "${code}", color: COLOR, password: PASSWORD, folder: process.cwd() };
}
`;
  await node.deploy("vault", source, ["--env", `COLOR=${color}`, "--observe", "0", ...args]);
}

/** Sets the secret PASSWORD. Resolves when it is rolled out. */
export async function setPassword(node: ClusterNode, password: string): Promise<void> {
  await node.ok(["secret", "set", "vault", "PASSWORD"], { stdin: password });
}

/** What the instance on this node sees. A call may reach any node's, so the instance's working folder tells whose it is. */
export function viewOn(node: ClusterNode): Promise<VaultView> {
  return until(async () => {
    const { folder, ...view } = await node.call<VaultView & { folder: string }>("vault", "view");
    return folder.includes(basename(node.folder)) ? view : undefined;
  }, `an answer of the vault on ${node.name}`);
}
