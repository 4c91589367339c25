import { Option } from "@commander-js/extra-typings";
import { collect } from "../options/repeatable.ts";

/** `--mirror`, which may be given several times. */
export function mirrorOption(description: string) {
  return new Option("-m, --mirror <url>", `${description}; repeatable`)
    .argParser(collect);
}

/**
 * Creates `--no-mirror` under the key `noMirror`. As a negation it would share the key of `--mirror`, and the later
 * option would silently win.
 */
export function noMirrorOption(description: string): Option<"--noMirror"> {
  const option = new Option("--no-mirror", description).conflicts("mirror");
  option.negate = false;
  return option as unknown as Option<"--noMirror">;
}
