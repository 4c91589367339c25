import type { NodeAgent } from "./local_agent_client.ts";
import { type CertificateSubject, ProcessCredentials } from "./process_credentials.ts";

/** Credentials with their reference count. */
interface Held {
  readonly credentials: Promise<ProcessCredentials>;
  count: number;
}

const heldOf = new WeakMap<NodeAgent, Map<string, Held>>();

/** A counted reference to this process's credentials. */
export interface CredentialsHold {
  readonly credentials: Promise<ProcessCredentials>;
  /** Drops the reference. The last release closes the credentials. */
  release(): void;
}

/** Takes a reference to this process's credentials for the subject `who`. Concurrent users share one key. */
export function holdCredentials(agent: NodeAgent, who: CertificateSubject): CredentialsHold {
  const held = heldOf.getOrInsert(agent, new Map());
  const key = `${who.service}/${who.instance}`;
  const shared = held.getOrInsertComputed(key, () => ({ credentials: ProcessCredentials.begin(agent, who), count: 0 }));
  shared.count++;
  let isHeld = true;
  return {
    credentials: shared.credentials,
    release() {
      if (!isHeld) return;
      isHeld = false;
      if (--shared.count > 0) return;
      held.delete(key);
      void shared.credentials.then((credentials) => credentials.close());
    },
  };
}
