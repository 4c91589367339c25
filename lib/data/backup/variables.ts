/** The variables and secrets of a service, or the environment of a command. */
export type Variables = Readonly<Record<string, string | undefined>>;

/** The phrases with which an error says how to correct a backup's settings, by the source of the settings. */
export const REMEDIES = {
  service: {
    set: "with cell secret set",
    otherPlace: "name another place in cell.toml",
    strayToken: "the agent's own AWS_SESSION_TOKEN or S3_SESSION_TOKEN would be sent. Start the agent without it",
  },
  command: {
    set: "in the environment",
    otherPlace: "name another place",
    strayToken: "the AWS_SESSION_TOKEN or S3_SESSION_TOKEN of other credentials would be sent. Unset it",
  },
  place: {
    set: "in the file of --env-file",
    otherPlace: "name another place with cell backup --to",
    strayToken: "the AWS_SESSION_TOKEN or S3_SESSION_TOKEN of other credentials would be sent. Unset it",
  },
} as const;

/** Where a backup's settings come from: a service's secrets, a command's environment, or the cluster's place. */
export type SettingsSource = keyof typeof REMEDIES;
