import { type CellError, COMMAND_SERVICE, notStartedError } from "../../base/mod.ts";
import { formatInstanceId, instanceOfProcess, NUCLEUS, ownersOf, serviceOfProcess } from "../../host/home/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { isSandboxed } from "../../service/mod.ts";
import { processEntry } from "../../host/sys/mod.ts";
import type { CertificateSubject } from "../../service/network/mod.ts";

/**
 * Verifies the identity of a local process that calls the agent, using the pid that the kernel reported for the
 * connection.
 */
export class ProcessAttestor {
  /** The process's start time. It detects reuse of the pid while a child process keeps the connection open. */
  readonly #startTicks: number | undefined;

  /** `sandbox` is the service of a sandboxed process, which can be certified as nothing else. */
  private constructor(private readonly what: string, private readonly pid: number, private readonly sandbox?: string) {
    this.#startTicks = processEntry(pid)?.startTicks;
  }

  /**
   * Returns an attestor for the process that makes the current call. Throws PERMISSION_DENIED for calls from another
   * node.
   */
  static calling(what: string): ProcessAttestor {
    const call = currentCall();
    const { pid, service } = call?.caller ?? {};
    if (pid === undefined) throw denied(what, "only a process of this node itself is told that");
    return new ProcessAttestor(what, pid, isSandboxed(call!.peer) ? service : undefined);
  }

  /**
   * Throws PERMISSION_DENIED unless the process serves `instance` right now. It may have stopped since the last check.
   */
  assertInstance(service: string, instance: string): void {
    const mayBe = service !== NUCLEUS && service !== COMMAND_SERVICE && service === (this.sandbox ?? service);
    if (mayBe && this.#serves(service, instance)) return;
    throw denied(this.what, `process ${this.pid} does not serve ${instance.slice(0, 128)}`);
  }

  /**
   * Verifies the process's claim to be `instance` of `service`, and returns the identity to certify. A command that a
   * service started is certified as that service, since access lists name the service. The agent's own process is
   * certified as the agent.
   *
   * Throws PERMISSION_DENIED if the claim is false, if a serving process claims to be a command, or if the process has
   * exited.
   */
  identify(service: string, instance: string): CertificateSubject {
    if (service !== COMMAND_SERVICE) {
      this.assertInstance(service, instance);
      return { service, instance };
    }
    // Skip the pid check for a sandboxed process: inside a pid namespace, it does not know its outer pid.
    if (this.sandbox === undefined && instance !== String(this.pid)) {
      throw denied(this.what, `the caller is process ${this.pid} and calls itself ${instance.slice(0, 16)}`);
    }
    const own = instanceOfProcess(this.pid);
    // The agent is also a client: it calls the store for its leases.
    if (own?.service === NUCLEUS && this.sandbox === undefined) return { service: NUCLEUS, instance: NUCLEUS };
    if (own !== undefined) {
      throw denied(this.what, `process ${this.pid} is no command at a shell: it serves ${formatInstanceId(own)}`);
    }
    const found = processEntry(this.pid)?.startTicks === this.#startTicks ? serviceOfProcess(this.pid) : undefined;
    if (found === undefined || found !== (this.sandbox ?? found)) {
      throw denied(this.what, `process ${this.pid} has ended, or its service is forgotten`);
    }
    return found === COMMAND_SERVICE ? { service, instance } : { service: found, instance: found };
  }

  /**
   * Reports whether the process serves `instance`. The agent's process may serve several, since it hosts roles when
   * memory is short.
   */
  #serves(service: string, instance: string): boolean {
    const found = instanceOfProcess(this.pid);
    if (found?.service === service && formatInstanceId(found) === instance) return true;
    return found?.service === NUCLEUS &&
      ownersOf(service).some((owner) => owner.instance === instance && owner.pid === this.pid);
  }
}

function denied(what: string, why: string): CellError {
  return notStartedError("PERMISSION_DENIED", `${what}: ${why}`);
}
