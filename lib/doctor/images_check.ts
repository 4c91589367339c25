import { readFileSync } from "node:fs";
import { shellText, toCellError } from "../base/mod.ts";
import {
  canEnterSandboxes,
  copyBubblewrapCommand,
  installCommand,
  OWN_BUBBLEWRAP,
  ownBubblewrapProfile,
  systemProgram,
} from "../host/sandbox/mod.ts";
import { imageProblem, isBubblewrapConfined, outboundProblem, trialContainerProblem } from "../image/container/mod.ts";
import { type CheckResult, ok, type SelfCommand, TRIAL_REMEDY, warn } from "./check.ts";

const UNFIT = "this machine cannot run container images";

/** Whether this machine runs container images, and gives them an outbound network. */
export async function checkImages(selfCommand: SelfCommand): Promise<CheckResult> {
  if (process.platform !== "linux") return ok("they run only on Linux; a deploy to a server works from here");
  try {
    const known = imageProblem();
    if (known !== undefined) return warn(UNFIT, isBubblewrapConfined() ? appArmorAdvice() : known);
    const problem = await trialContainerProblem(selfCommand("__container"));
    if (problem !== undefined) return warn(`tried a container: ${problem}`, TRIAL_REMEDY);
  } catch (error) {
    // Services without an image may still work, so this is no failure.
    return warn("not checked", toCellError(error).message);
  }
  const lack = outboundProblem();
  if (lack !== undefined) return warn("container images have no outbound network", lack);
  if (!canEnterSandboxes()) return warn("`cell exec` cannot enter a container", installCommand("util-linux"));
  return staleCopyFinding() ?? ok("bubblewrap, overlayfs and slirp4netns; started a container, and entered it");
}

function appArmorAdvice(): string {
  const { profileFile, ubuntuFile } = OWN_BUBBLEWRAP;
  return [
    `${ubuntuFile} denies the capabilities that images need. Run \`cell setup\` again if it installed this node.`,
    `Otherwise give Cell a copy of bubblewrap with this ${profileFile}:`,
    ...ownBubblewrapProfile().map((line) => `  ${line}`),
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
  return `\`sudo ${copyBubblewrapCommand(shellText(original), String(process.getgid!()))}\``;
}
