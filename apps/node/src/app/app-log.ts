/** Writes the events of an app to the node's log. */
import type { AppEvent } from "@khonsu/app";
import { systemRuntime } from "@khonsu/core";
import type { Logger } from "../node/logger.ts";

/** A warning that can recur with every call is logged once in this many milliseconds. */
const WARNING_MS = 60_000;

export class AppLog {
  readonly #log: Logger;
  readonly #warnedAt = new Map<string, number>();

  constructor(log: Logger) {
    this.#log = log;
  }

  readonly onEvent = (event: AppEvent): void => {
    switch (event.kind) {
      case "failed":
        this.#log.error(
          {
            function: event.name,
            id: event.id,
            user: event.user,
            job: event.job?.id,
            attempt: event.job?.attempt,
            err: event.error,
          },
          "a function has failed",
        );
        break;
      case "jobFailed":
        this.#log.error(
          { function: event.name, job: event.id, attempt: event.attempt, err: event.error },
          "a job has failed",
        );
        break;
      case "hookFailed":
        this.#log.error({ function: event.name, err: event.error }, "a commit hook has failed");
        break;
      case "storeFailed":
        this.warn("calls could not be committed", { err: event.error });
        break;
      case "slow":
        this.warn(`the function ${event.name} is slow`, { milliseconds: Math.round(event.milliseconds) });
        break;
      case "resumed":
        this.#log.warn({}, "a shard does not respond, so the app continues as it was last deployed");
        break;
      case "migrated":
        this.#log.info({ migration: event.name }, "a migration has run");
    }
  };

  warn(message: string, fields: object): void {
    const now = systemRuntime.now();
    if (now - (this.#warnedAt.get(message) ?? Number.NEGATIVE_INFINITY) < WARNING_MS) return;
    this.#warnedAt.set(message, now);
    this.#log.warn(fields, message);
  }
}
