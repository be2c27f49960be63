/** One version of a node's app, from loading its module until it is replaced or refused. */
import { setTimeout } from "node:timers/promises";
import type { AppEvent, AppStore, RunningApp } from "@khonsu/app";
import { deployApp, isInDoubt, isOutage } from "@khonsu/app/internal";
import { isKhonsuError } from "@khonsu/core";
import type { AppSettings } from "../node/config/app-settings.ts";
import { NodeError } from "../node/config/errors.ts";
import type { Logger } from "../node/logger.ts";
import type { LoadedApp, loadApp } from "./load-app.ts";
import { describeThrown } from "./load-failure.ts";
import type { CodeTracker } from "./supervision/code-tracker.ts";

export interface DeploymentOptions {
  readonly settings: AppSettings;
  readonly store: AppStore;
  readonly log: Logger;
  readonly onEvent: (event: AppEvent) => void;
  readonly load: typeof loadApp;
  /** Undefined unless the node owns its process. */
  readonly tracker?: CodeTracker | undefined;
  /** Milliseconds from a monotonic clock. */
  readonly now: () => number;
}

const RETRY_MS = 200;
const ATTEMPTS_PER_WARNING = 50;

export class Deployment {
  readonly startedAt: number;
  /** Rejects with NodeError `KHONSU_APP_FAILED`, or because the deployment was given up. */
  readonly loading: Promise<LoadedApp>;
  readonly #options: DeploymentOptions;
  readonly #givenUp = new AbortController();
  readonly #ended = new AbortController();
  #isLoaded = false;
  #migration: string | undefined = undefined;

  constructor(options: DeploymentOptions, onFile: (path: string) => void) {
    this.#options = options;
    this.startedAt = options.now();
    this.loading = this.#asModule(() =>
      options.load(options.settings.module, { onFile, ended: this.#ended.signal }),
    ).then((app) => {
      this.#isLoaded = true;
      return app;
    });
  }

  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  get isGivenUp(): boolean {
    return this.#givenUp.signal.aborted;
  }

  /** What it waits for, as a clause. */
  get step(): string {
    if (!this.#isLoaded) return "its module is loading";
    if (this.#migration === undefined) return "it waits for the cluster to declare its tables";
    return `its migration ${JSON.stringify(this.#migration)} is running`;
  }

  /**
   * Declares the tables and runs the migrations, however long the cluster is unavailable.
   * @throws NodeError `KHONSU_APP_FAILED`; any error once it is given up
   */
  async start({ app, version }: LoadedApp): Promise<RunningApp> {
    const { log, onEvent, settings, store, tracker: supervisor } = this.#options;
    const { signal } = this.#givenUp;
    const options = { limits: { timeoutMs: settings.timeoutMs }, onEvent };
    const onMigration = (name: string): void => {
      this.#migration = name;
    };
    for (let attempts = 1; ; attempts++) {
      this.#migration = undefined;
      try {
        return await this.#asModule(() =>
          deployApp(app, store, options, { signal, onMigration, supervisor, version }),
        );
      } catch (cause) {
        signal.throwIfAborted();
        if (!isTemporary(cause)) {
          const message = `Cannot declare the app's tables or run its migrations: ${describeThrown(cause)}`;
          throw new NodeError("KHONSU_APP_FAILED", message, cause);
        }
        if (attempts % ATTEMPTS_PER_WARNING === 0) log.warn({ err: cause }, "the app waits for the cluster");
        await setTimeout(RETRY_MS);
      }
    }
  }

  /** `start` may still succeed, if its commit has begun (AP-31). */
  giveUp(): void {
    this.#givenUp.abort();
    if (!this.#isLoaded) this.end();
  }

  /** Aborts the signal of the version. */
  end(): void {
    this.#asModule(() => this.#ended.abort());
  }

  /** The exceptions of the callbacks that `run` leaves are the app's (AP-27). */
  #asModule<T>(run: () => T): T {
    const { tracker } = this.#options;
    return tracker === undefined ? run() : tracker.asModule(run);
  }
}

function isTemporary(error: unknown): boolean {
  if (isOutage(error) || isInDoubt(error)) return true;
  return isKhonsuError(error) && error.retryable;
}
