/**
 * Reloads the files of `tls` while the node runs, so that renewed certificates are used without a restart,
 * and warns of certificates that expire soon.
 */
import { messageOf } from "@khonsu/core/errors";
import { expiriesOf, type TlsIdentity } from "@khonsu/transport-connect/internal";
import { readIdentity } from "../config/parts.ts";
import type { NodeConfig } from "../config/schema.ts";
import type { Telemetry } from "../metrics/telemetry.ts";

/** The time between two checks, in milliseconds. */
const CHECK_MS = 10_000;
const DAY_MS = 86_400_000;
const SOON_MS = 14 * DAY_MS;

export interface TlsReloaderOptions {
  readonly files: NonNullable<NodeConfig["tls"]>;
  /** The certificates that the node read at startup. */
  readonly identity: TlsIdentity;
  readonly log: Pick<Telemetry["log"], "error" | "info" | "warn">;
  readonly onRenewed: (identity: TlsIdentity) => void;
  /** Milliseconds since 1970. Default: the clock of the machine. */
  readonly now?: () => number;
}

export class TlsReloader {
  readonly #options: TlsReloaderOptions;
  #identity: TlsIdentity;
  #warnedAt = Number.NEGATIVE_INFINITY;
  /** The error of the last check, and whether it is in the log. */
  #problem: { readonly message: string; readonly isLogged: boolean } | undefined;

  constructor(options: TlsReloaderOptions) {
    this.#options = options;
    this.#identity = options.identity;
    this.#warn();
  }

  /**
   * Checks periodically. The timer alone does not keep the process running. @returns a function that stops
   * the checks
   */
  start(): () => void {
    const timer = setInterval(() => void this.check(), CHECK_MS).unref();
    return () => clearInterval(timer);
  }

  /** Why the changed files cannot be used, once that is logged. */
  get problem(): string | undefined {
    return this.#problem?.isLogged ? this.#problem.message : undefined;
  }

  /** Applies changed files if they are usable, and repeats the warning once a day. */
  async check(): Promise<void> {
    const { files, log, onRenewed } = this.#options;
    try {
      const identity = (await readIdentity(files))!;
      if (JSON.stringify(identity) !== JSON.stringify(this.#identity)) {
        onRenewed(identity);
        this.#identity = identity;
        this.#warnedAt = Number.NEGATIVE_INFINITY;
        log.info("the renewed files of `tls` are used for new connections");
      }
      this.#problem = undefined;
    } catch (error) {
      this.#onProblem(messageOf(error));
    }
    this.#warn();
  }

  /** Logs a problem that lasts for two checks, because a certificate and its key are replaced one by one. */
  #onProblem(message: string): void {
    const isKnown = this.#problem?.message === message;
    if (isKnown && !this.#problem?.isLogged) {
      this.#options.log.error(
        { problem: message },
        "the changed files of `tls` cannot be used; the previous ones are kept",
      );
    }
    this.#problem = { message, isLogged: isKnown };
  }

  #warn(): void {
    const { files, log, now = Date.now } = this.#options;
    if (now() - this.#warnedAt < DAY_MS) return;
    this.#warnedAt = now();
    for (const [kind, end] of expiriesOf(this.#identity)) {
      if (end - now() > SOON_MS) continue;
      const expires = new Date(end).toISOString();
      log.warn(
        { file: files[kind], expires },
        "A CERTIFICATE EXPIRES SOON, or has expired: replace the file",
      );
    }
  }
}
