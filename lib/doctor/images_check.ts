import { readFileSync } from "node:fs";
import { toCellError } from "../base/mod.ts";
import { appArmorProfile, copyBubblewrapCommand, OWN_BUBBLEWRAP, systemProgram } from "../host/sandbox/mod.ts";
import { imageProblem, isBubblewrapConfined, outboundProblem, trialContainerProblem } from "../image/container/mod.ts";
import { type CheckResult, ok, type SelfCommand, warn } from "./check.ts";

const UNFIT = "this machine cannot run container images";
const USUAL_REMEDY =
  "A security module or an outer container may forbid this step: see `sudo dmesg`, and allow it for bwrap";

/** Whether this machine runs container images, and gives them an outbound network. */
export function checkImages(selfCommand?: SelfCommand): CheckResult {
  if (process.platform !== "linux") return ok("they run only on Linux; a deploy to a server works from here");
  try {
    const known = imageProblem();
    const problem = known ?? (selfCommand && trialContainerProblem(selfCommand("__container")));
    if (problem !== undefined && isBubblewrapConfined()) return warn(UNFIT, appArmorAdvice());
    if (problem !== undefined) return warn(UNFIT, known ?? `${problem}\n${USUAL_REMEDY}`);
  } catch (error) {
    // Services without an image may still work, so this is no failure.
    return warn("not checked", toCellError(error).message);
  }
  const lack = outboundProblem();
  if (lack !== undefined) return warn("container images have no outbound network", lack);
  return staleCopyFinding() ?? ok("bubblewrap, overlayfs and slirp4netns");
}

function appArmorAdvice(): string {
  const { path, profileName, profileFile, ubuntuFile } = OWN_BUBBLEWRAP;
  return [
    `${ubuntuFile} denies the capabilities that images need. Run \`cell setup\` again if it installed this node.`,
    `Otherwise give Cell a copy of bubblewrap with this ${profileFile}:`,
    ...appArmorProfile(path, profileName).map((line) => `  ${line}`),
    `Load it by \`sudo apparmor_parser -r ${profileFile}\`, then ${copyAdvice(systemProgram("bwrap")!)}`,
  ].join("\n");
}

/** The package manager does not update the copy, so it would miss security fixes. */
function staleCopyFinding(): CheckResult | undefined {
  const { path } = OWN_BUBBLEWRAP;
  const original = Bun.which("bwrap");
  if (original === null || systemProgram("bwrap") !== path) return undefined;
  if (readFileSync(original).equals(readFileSync(path))) return undefined;
  return warn(`${path} differs from ${original}, whose updates it misses`, copyAdvice(original));
}

function copyAdvice(original: string): string {
  return `\`sudo ${copyBubblewrapCommand(original, String(process.getgid!()))}\``;
}
