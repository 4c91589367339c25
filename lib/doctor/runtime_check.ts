import { openSync } from "node:fs";
import { arch } from "node:os";
import { toCellError } from "../base/mod.ts";
import { effectiveUserId, ownedFile, tryLockExclusive } from "../host/sys/mod.ts";
import { plainBunSpawnOptions } from "./plain_bun_spawn_options.ts";
import { type CheckResult, fail, ok, warn } from "./check.ts";

/** The first kernel with everything that the runtime uses. */
const LINUX_MIN = [5, 6] as const;

/** The finding for a kernel of this name and release. */
export function examineKernel(name: string, release: string) {
  const found = `${name} ${release} ${arch()}, user ${effectiveUserId()}`;
  const [major = 0, minor = 0] = release.split(".").map(Number);
  const isOld = name === "Linux" && (major < LINUX_MIN[0] || (major === LINUX_MIN[0] && minor < LINUX_MIN[1]));
  return isOld
    ? warn(found, `expected Linux ${LINUX_MIN.join(".")} or later; a newer kernel may be needed`)
    : ok(found);
}

/** Checks that the C library can be called. Cell needs its file locks to claim service names. */
export function checkLibc(): CheckResult {
  // Test locking on /dev/null. Any file that no other process locks would do.
  using file = ownedFile(openSync("/dev/null", "r"));
  try {
    tryLockExclusive(file.fd);
    return ok("found, locks work");
  } catch (error) {
    return examineLibcFailure(toCellError(error).message);
  }
}

/** The finding for a call of the C library that has failed with this message. */
export function examineLibcFailure(message: string): CheckResult {
  // The runtime switches its JIT off if it cannot reserve the addresses for it.
  if (message.includes("requires the JIT")) {
    return fail(
      "cannot be called, because the runtime's JIT compiler is off",
      "remove the limit on virtual memory: `ulimit -v`, or `LimitAS=` in a unit",
    );
  }
  return fail(message, "install the C library that the binary was built for: glibc or, for the musl builds, musl");
}

/** Whether the embedded type checker starts. */
export function checkTypeChecker(): CheckResult {
  const checker = Bun.spawnSync([process.execPath, "--version"], plainBunSpawnOptions());
  const version = checker.stdout.toString().trim();
  if (checker.success && version === Bun.version) return ok(`embedded, bun ${version}`);
  return fail(
    `${process.execPath} does not start itself: ${checker.stderr.toString().trim() || `exit ${checker.exitCode}`}`,
    "put the binary on a disk that is not mounted noexec",
  );
}
