import { Option } from "@commander-js/extra-typings";

/** `--mirror`, which may be given several times. */
export function mirrorOption(description: string) {
  return new Option("-m, --mirror <url>", `${description}; repeatable`)
    .argParser((url: string, before: string[] | undefined) => [...before ?? [], url]);
}
