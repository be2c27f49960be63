/**
 * Reloads the cluster secret file while the node runs, so that the secret can be rotated without a restart.
 */
import type { ClusterSecret } from "@khonsu/transport-connect/internal";
import { readSecret, type SecretSettings } from "../config/cluster-secret.ts";
import type { Telemetry } from "../metrics/telemetry.ts";

/** The time between two checks, in milliseconds. */
const CHECK_MS = 2000;

export interface SecretReloaderOptions {
  readonly config: SecretSettings;
  /** The secret that the node read at startup. */
  readonly secret: ClusterSecret | undefined;
  readonly log: Pick<Telemetry["log"], "error" | "info">;
  readonly onRenewed: (secret: ClusterSecret | undefined) => void;
}

/** The result of a check: a secret, or the reason why there is none. */
interface Finding {
  readonly secret?: ClusterSecret | undefined;
  readonly problem?: string;
}

export class SecretReloader {
  /** Why the changed file cannot be used, once that is logged. */
  problem: string | undefined;
  readonly #options: SecretReloaderOptions;
  /** The last result that was applied, or logged as a problem. */
  #handled: string;
  #last: string;

  constructor(options: SecretReloaderOptions) {
    this.#options = options;
    this.#handled = textOf({ secret: options.secret });
    this.#last = this.#handled;
  }

  /**
   * Checks periodically. The timer alone does not keep the process running. @returns a function that stops
   * the checks
   */
  start(): () => void {
    const timer = setInterval(() => void this.check(), CHECK_MS).unref();
    return () => clearInterval(timer);
  }

  /**
   * Applies a change only after two consecutive checks have seen it, because a file may be read while it is
   * written.
   */
  async check(): Promise<void> {
    const { config, log, onRenewed } = this.#options;
    const found: Finding = await readSecret(config).then(
      (secret) => ({ secret }),
      (error: Error) => ({ problem: error.message }),
    );
    const text = textOf(found);
    const isSettled = text === this.#last;
    this.#last = text;
    if (!isSettled || text === this.#handled) return;
    this.#handled = text;
    this.problem = found.problem;
    if (found.problem !== undefined) {
      log.error(
        { problem: found.problem },
        "the changed cluster secret cannot be used; the previous one is kept",
      );
      return;
    }
    onRenewed(found.secret);
    const accepted = found.secret?.texts.length ?? 0;
    log.info({ accepted, isOptional: isOptional(found.secret) }, "the changed cluster secret is now in use");
  }
}

function isOptional(secret: ClusterSecret | undefined): boolean {
  return secret === undefined || secret.isOptional === true;
}

function textOf({ problem, secret }: Finding): string {
  return JSON.stringify([problem, secret?.texts, isOptional(secret)]);
}
