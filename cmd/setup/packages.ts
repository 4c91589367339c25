/** The steps that give a new machine a sandbox and container images. Setup goes on if they fail. */
import { shellText, toCellError } from "../../lib/base/mod.ts";
import {
  APPARMOR_FILE,
  appArmorProfile,
  copyBubblewrapCommand,
  OWN_BUBBLEWRAP,
  ownBubblewrapProfile,
} from "../../lib/host/sandbox/mod.ts";
import { type HostShell } from "./host_shell.ts";
import { AGENT_USER, UNIT } from "../remote/setup_layout.ts";

/** The package of each program. The names are the same in all distributions. */
const PACKAGES = { bwrap: "bubblewrap", slirp4netns: "slirp4netns", nsenter: "util-linux" };
/** The packages for building a Dockerfile, named like their programs. buildah's brings newuidmap along. */
const BUILD_PACKAGES = ["buildah", "crun"];
const ID_FILES = "/etc/subuid /etc/subgid";
/** The wait for apt's lock and lists. A cloud image updates itself at its first boot. */
const APT_SECONDS_MAX = 120;
/** Updates apt's lists. They have their own lock, for which apt does not wait even with DPkg::Lock::Timeout. */
const APT_UPDATE = `while LC_ALL=C apt-get update 2>&1 | grep -q "Could not get lock"; do sleep 2; done`;
/** For each package manager, the command that installs a package without questions. */
const INSTALLERS: { readonly [manager: string]: string } = {
  "apt-get": `apt-get install -y --no-install-recommends --no-remove -o DPkg::Lock::Timeout=${APT_SECONDS_MAX}`,
  dnf: "dnf install -y",
  yum: "yum install -y",
  zypper: "zypper --non-interactive install",
  pacman: "pacman -S --needed --noconfirm",
};

/** The probes of `HostFacts` that `planPackages` needs. */
export const PACKAGE_PROBES = {
  /** The first package manager in the PATH. */
  packageManager: `IFS=:; for folder in $PATH; do for name in ${Object.keys(INSTALLERS).join(" ")}; do
    if [ -x "$folder/$name" ]; then echo $name; exit; fi; done; done`,
  /** The packages whose program is absent, one per line. */
  missingPackages: Object.entries(PACKAGES)
    .map(([program, name]) => `command -v ${program} >/dev/null || echo ${name}`).join("\n"),
  missingBuilders: BUILD_PACKAGES.map((name) => `command -v ${name} >/dev/null || echo ${name}`).join("\n"),
  /** Not empty if the agent's user lacks subordinate ids. */
  lacksIds: `for file in ${ID_FILES}; do
    [ "$(grep -s '^${AGENT_USER}:' $file | cut -d: -f3 | sort -n | tail -n 1)" -ge 65536 ] 2>/dev/null || echo $file
  done`,
  /** The path of bwrap, if AppArmor restricts user namespaces and has no profile for it. Two profiles would conflict. */
  restrictedBwrap: `grep -qx 1 /proc/sys/kernel/apparmor_restrict_unprivileged_userns && cd /etc/apparmor.d &&
    [ ! -e ${APPARMOR_FILE} ] && ! grep -qsE '^[^#]*/bwrap"? .*[{]$' ./* &&
    realpath "$(command -v bwrap || echo /usr/bin/bwrap)"`,
  /**
   * Not empty if a profile denies capabilities to the children of bwrap, and Cell's copy of bwrap is missing or stale, or
   * has the profile of 0.4.0.
   */
  confinedBwrap: `grep -qsx Y /sys/module/apparmor/parameters/enabled &&
    ! { [ -e ${OWN_BUBBLEWRAP.profileFile} ] && ! grep -qF 'flags=(unconfined)' ${OWN_BUBBLEWRAP.profileFile} &&
      cmp -s "$(command -v bwrap)" ${OWN_BUBBLEWRAP.path}; } &&
    grep -lsE '^[^#]*/bwrap"? .*[{]$' /etc/apparmor.d/* | xargs -r grep -lE '^[^#]*deny +capability *,'`,
};

/** The part of `HostFacts` that decides on packages. */
export type PackageFacts = {
  readonly [name in keyof typeof PACKAGE_PROBES | "unit" | "homeFiles" | "runningHomes"]: string;
};

/** A change of a machine whose failure is only a warning. */
export interface OptionalStep {
  readonly title: string;
  /** The shell script, which runs as root. */
  readonly script: string;
  /** The advice after a failure. */
  readonly remedy: string;
}

/**
 * Returns the steps that a new machine needs. A machine with a node gets none, because its services would have another
 * sandbox at their next start. `cell doctor` names the commands there, and on a machine with an unknown package manager.
 */
export function planPackages(facts: PackageFacts): OptionalStep[] {
  if (facts.unit || facts.homeFiles || facts.runningHomes) return [];
  const { packageManager, missingPackages, restrictedBwrap } = facts;
  const names = packageManager && missingPackages ? missingPackages.split("\n") : [];
  // Each package has its own step, so that one which the distribution lacks does not keep the others out.
  const steps = names.map((name, index) => installStep(packageManager, name, index === 0));
  return restrictedBwrap ? [...steps, appArmorStep(restrictedBwrap)] : steps;
}

/**
 * Returns the steps that need the agent's user, and so come last. A machine with a node gets them too: its services keep
 * bubblewrap as their sandbox.
 */
export function planLateSteps(facts: PackageFacts): OptionalStep[] {
  const { packageManager, missingPackages, missingBuilders, lacksIds, confinedBwrap } = facts;
  const earlier = planPackages(facts);
  if (missingPackages.includes(PACKAGES.bwrap) && earlier.length === 0) return [];
  const builders = packageManager && missingBuilders.replaceAll("\n", " ");
  const install = installStep(packageManager, builders, !missingPackages || earlier.length === 0);
  return [
    ...confinedBwrap ? [ownBubblewrapStep()] : [],
    ...builders ? [{ ...install, title: `${install.title}, to build Dockerfiles` }] : [],
    ...lacksIds ? [idsStep()] : [],
  ];
}

/** The ids follow all that others have. usermod would accept a range that overlaps. */
function idsStep(): OptionalStep {
  return {
    title: `give the user ${AGENT_USER} subordinate ids, to build Dockerfiles`,
    script: `touch ${ID_FILES}
first=100000
for range in $(cut -s -d: -f2,3 ${ID_FILES} | grep -x '[0-9]*:[0-9]*' | tr : +); do
  [ $(($range)) -le $first ] || first=$(($range))
done
ids=$first-$((first + 65535))
usermod --add-subuids "$ids" --add-subgids "$ids" ${AGENT_USER}`,
    remedy: `Give it 65536 of them in ${ID_FILES.replace(" ", " and ")}`,
  };
}

function ownBubblewrapStep(): OptionalStep {
  const { path, profileFile } = OWN_BUBBLEWRAP;
  return {
    title: `copy bubblewrap to ${path}, with the AppArmor profile ${profileFile}, so that images run`,
    // Load the profile first: without it, the copy cannot create a sandbox.
    script: `original=$(command -v bwrap) || { echo "bubblewrap is not installed" >&2; exit 1; }
printf '%s\\n' ${ownBubblewrapProfile().map((line) => shellText(line, "sh")).join(" ")} > ${profileFile}
apparmor_parser -r ${profileFile} || { rm -f ${profileFile} ${path}; exit 1; }
${copyBubblewrapCommand('"$original"', `"$(id -g ${AGENT_USER})"`)}`,
    remedy: "Follow the line `images` of `cell doctor`",
  };
}

/** Runs every step, and returns a warning for each that has failed. */
export async function runOptionalSteps(
  shell: Pick<HostShell, "runAsRoot">,
  steps: readonly OptionalStep[],
): Promise<string[]> {
  const warnings: string[] = [];
  for (const { title, script, remedy } of steps) {
    await shell.runAsRoot(script).catch((error: unknown) => {
      const reason = toCellError(error).message;
      warnings.push(`could not ${title} (${reason}). ${remedy}, then \`sudo systemctl restart ${UNIT}\``);
    });
  }
  return warnings;
}

function installStep(manager: string, name: string, isFirst: boolean): OptionalStep {
  const install = `${INSTALLERS[manager]} ${name}`;
  const lines = [
    // Ubuntu's needrestart would restart other services of the machine.
    "export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1",
    // A new image has no lists, or stale ones. One broken source fails the update, and the install may still work.
    ...manager === "apt-get" && isFirst
      ? [`timeout ${APT_SECONDS_MAX} /bin/sh -c ${shellText(APT_UPDATE, "sh")} || true`]
      : [],
    install,
  ];
  return {
    title: `install ${name} with ${manager}`,
    script: lines.join("\n"),
    remedy: `Run \`sudo ${install}\` there`,
  };
}

function appArmorStep(bwrap: string): OptionalStep {
  return {
    title: `allow user namespaces for bubblewrap with the AppArmor profile ${APPARMOR_FILE}`,
    // The package may have brought a profile. A profile that does not load would fail AppArmor's unit at each boot.
    script: `[ -n "$(${PACKAGE_PROBES.restrictedBwrap})" ] || exit 0
printf '%s\\n' ${appArmorProfile(bwrap).map((line) => shellText(line, "sh")).join(" ")} > ${APPARMOR_FILE}
apparmor_parser -r ${APPARMOR_FILE} || { rm ${APPARMOR_FILE}; exit 1; }`,
    remedy: "Follow the line `sandbox` of `cell doctor`",
  };
}
