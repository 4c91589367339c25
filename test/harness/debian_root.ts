import { lacksTools, noteMissing } from "../../lib/base/testing/mod.ts";
import { run } from "./install_tool.ts";

/** Debian 13, which a new VPS or Raspberry Pi has. */
export const DEBIAN_RELEASE = "trixie";

/** The processors, by Debian's names. */
export type DebianArch = "amd64" | "arm64";

/** Whether tests are skipped because this machine cannot call `bootstrapDebian`. */
export function lacksBootstrap(): boolean {
  if (process.arch === "x64" && process.geteuid?.() === 0) return lacksTools("apt-get", "mmdebstrap");
  noteMissing("root on Debian for x64, to install Debian 13 into a folder");
  return true;
}

/**
 * Installs Debian with `packages` into the folder `root`, from the mirror of this machine's apt. The packages for arm64
 * are only unpacked, because their scripts would take many minutes in an emulator.
 */
export async function bootstrapDebian(root: string, arch: DebianArch, packages: readonly string[]): Promise<void> {
  const [mirror] = (await run(["apt-get", "indextargets", "--format=$(REPO_URI)", "Label: Debian"], "/")).split("\n");
  if (!mirror) throw new Error("apt knows no mirror of Debian. Run apt-get update");
  await run([
    // The mounts end with the namespace, even after an interruption. INITRD keeps a kernel's package from making one.
    ...["env", "INITRD=No", "unshare", "--mount", "mmdebstrap", "--mode=root", `--arch=${arch}`],
    ...arch === "amd64" ? ["--variant=apt"] : ["--variant=extract", "--include=?essential"],
    ...["--dpkgopt=force-unsafe-io", `--include=${packages.join(",")}`, "--skip=cleanup/apt/lists"],
    ...[DEBIAN_RELEASE, root, `deb ${mirror} ${DEBIAN_RELEASE} main`],
  ], "/");
}
