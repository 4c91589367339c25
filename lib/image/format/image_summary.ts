import type { Image } from "./survey_image.ts";

/** The C library and the interpreters of an image, as far as its configuration tells them. */
export interface ImageRuntime {
  isMusl: boolean;
  /** Such as "3.12". Like `node`, it is empty if it is unknown. */
  python: string;
  node: string;
}

/** The facts about an image that a deploy records in its package. */
export interface ImageSummary {
  digest: string;
  /** As nodes name them, such as "linux-x64". */
  platforms: string[];
  volumes: string[];
  /** The exposed TCP ports. */
  ports: number[];
  /** Empty if the image names none. */
  stopSignal: string;
  runtime: ImageRuntime;
  /** The image's own values of the variables that Cell sets. */
  portVariables?: { HOST?: string; PORT?: string };
  /** The command of its `HEALTHCHECK`. */
  healthCommand?: string[];
}

/** Sums an image up. A volume or a port of any platform counts for all, because a service may move between them. */
export function summaryOf({ digest, platforms }: Image): ImageSummary {
  const configs = platforms.map(({ config }) => config);
  const { env: { HOST, PORT }, healthCommand } = configs[0]!;
  return {
    digest,
    platforms: platforms.map(({ platform }) => platform === "linux/arm64" ? "linux-arm64" : "linux-x64").sort(),
    volumes: [...new Set(configs.flatMap(({ volumes }) => volumes))],
    ports: [...new Set(configs.flatMap(({ ports }) => ports))],
    stopSignal: configs[0]!.stopSignal,
    ...(HOST || PORT) && { portVariables: { ...HOST && { HOST }, ...PORT && { PORT } } },
    ...healthCommand && { healthCommand },
    runtime: {
      isMusl: platforms.some(({ isAlpine }) => isAlpine),
      // The official images set these variables.
      python: /^\d+\.\d+/.exec(configs[0]!.env["PYTHON_VERSION"] ?? "")?.[0] ?? "",
      node: /(?<!\d)\d+\.\d+\.\d+/.exec(configs[0]!.env["NODE_VERSION"] ?? "")?.[0] ?? "",
    },
  };
}
