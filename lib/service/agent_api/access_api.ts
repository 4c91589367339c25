/** The agent's methods for `cell access`: part of `AgentMethods`. */

/** What a person may do. Each level includes the one before it. */
export type Level = "view" | "deploy" | "admin";

/** The rights of one person, who has one ssh key. */
export interface Grant {
  name: string;
  /** The key's fingerprint as `ssh-keygen -l` prints it: "SHA256:...". */
  key: string;
  level: Level;
  /** The applications or services for which the level holds. Empty for an admin. */
  apps: string[];
  /** The stages for which it holds, where `*` stands for any text. Empty for production and all stages. */
  stages: string[];
  /** When the grant ends; null for never. */
  until: Date | null;
}
