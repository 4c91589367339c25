import { Option } from "@commander-js/extra-typings";
import { collect } from "../options/repeatable.ts";

/** `--mirror`, which may be given several times. */
export function mirrorOption(description: string) {
  return new Option("-m, --mirror <url>", `${description}; repeatable`)
    .argParser(collect);
}
