/**
 * Reads the file of the cluster's secret again while the node runs, so that the secret is replaced without a
 * restart.
 */
import type { ClusterSecret } from "@khonsu/transport-connect";
import { readSecret, type SecretSettings } from "../config/cluster-secret.ts";
import type { Telemetry } from "../metrics/telemetry.ts";

/** The time between two checks, in milliseconds. */
const CHECK_MS = 2000;

export interface SecretReloaderOptions {
  readonly config: SecretSettings;
  /** The secret that the node has read at its start. */
  readonly secret: ClusterSecret | undefined;
  readonly log: Pick<Telemetry["log"], "error" | "info">;
  readonly onRenewed: (secret: ClusterSecret | undefined) => void;
}

/** What a check has found: a secret, or the reason why there is none. */
interface Finding {
  readonly secret?: ClusterSecret | undefined;
  readonly problem?: string;
}

export class SecretReloader {
  readonly #options: SecretReloaderOptions;
  /** What is in use, or has been logged as a problem. */
  #handled: string;
  #last: string;

  constructor(options: SecretReloaderOptions) {
    this.#options = options;
    this.#handled = textOf({ secret: options.secret });
    this.#last = this.#handled;
  }

  /** Checks regularly. The timer alone does not keep the process running. @returns a function that ends it */
  start(): () => void {
    const timer = setInterval(() => void this.check(), CHECK_MS).unref();
    return () => clearInterval(timer);
  }

  /** Takes a change that two checks in a row have found, because a file may be read while it is written. */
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
    if (found.problem !== undefined) {
      log.error(
        { problem: found.problem },
        "the changed secret of the cluster cannot be used; the former stays",
      );
      return;
    }
    onRenewed(found.secret);
    const accepted = found.secret?.texts.length ?? 0;
    log.info({ accepted, isOptional: isOptional(found.secret) }, "the changed secret of the cluster is used");
  }
}

function isOptional(secret: ClusterSecret | undefined): boolean {
  return secret === undefined || secret.isOptional === true;
}

function textOf({ problem, secret }: Finding): string {
  return JSON.stringify([problem, secret?.texts, isOptional(secret)]);
}
