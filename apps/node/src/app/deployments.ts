/**
 * The versions of a node's app. A version serves once its tables are declared and its migrations have run.
 * Until then, and if that fails, the previous one does (AP-14).
 */
import { setTimeout } from "node:timers/promises";
import { type AppEvent, type AppStore, type RunningApp, startApp } from "@khonsu/app";
import { isInDoubt, isOutage } from "@khonsu/app/internal";
import { isKhonsuError } from "@khonsu/core";
import type { AppSettings } from "../node/config/app-settings.ts";
import { NodeError } from "../node/config/errors.ts";
import type { Logger } from "../node/logger.ts";
import { FileWatcher } from "./file-watcher.ts";
import { type LoadedApp, loadApp } from "./load-app.ts";

export interface Deployment extends LoadedApp {
  readonly running: RunningApp;
}

export interface DeploymentOptions {
  readonly settings: AppSettings;
  readonly store: AppStore;
  readonly log: Logger;
  readonly onEvent: (event: AppEvent) => void;
}

const RETRY_MS = 200;
const ATTEMPTS_PER_WARNING = 50;

export class Deployments {
  /** A version that is replaced needs no closing: it finishes its calls, and then has no timers. */
  current: Deployment | undefined = undefined;
  /** Why the first version will never serve. */
  failure: Error | undefined = undefined;
  /** Called whenever a version begins to serve. */
  readonly listeners = new Set<() => void>();
  readonly #options: DeploymentOptions;
  #watcher: FileWatcher | undefined = undefined;
  /** Deployments run one at a time. Never rejects. */
  #last: Promise<void> = Promise.resolve();
  #isReloadQueued = false;
  #isClosed = false;

  constructor(options: DeploymentOptions) {
    this.#options = options;
  }

  /** Deploys the first version, however long the cluster is unavailable. */
  start(first: LoadedApp, files: Iterable<string>): void {
    const { log, settings } = this.#options;
    this.#last = this.#deploy(first).catch((err) => {
      this.failure = err;
      log.error({ err }, "the app cannot start");
    });
    if (!settings.watch) return;
    this.#watcher = new FileWatcher(this.reload, (err) => log.error({ err }, "the app cannot be watched"));
    for (const file of files) this.#watcher.add(file);
  }

  readonly reload = (): void => {
    if (this.#isReloadQueued) return;
    const { log, settings } = this.#options;
    this.#isReloadQueued = true;
    this.#last = this.#last
      .then(async () => {
        this.#isReloadQueued = false;
        await this.#deploy(await loadApp(settings.module, (file) => this.#watcher?.add(file)));
      })
      .catch((err) => log.error({ err }, "the app was not reloaded; its previous version still serves"));
  };

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#watcher?.close();
    await this.current?.running.close();
  }

  /** @throws NodeError `KHONSU_APP_FAILED` */
  async #deploy(loaded: LoadedApp): Promise<void> {
    const { log, onEvent, settings, store } = this.#options;
    for (let attempts = 1; !this.#isClosed; attempts++) {
      try {
        const running = await startApp(loaded.app, store, {
          limits: { timeoutMs: settings.timeoutMs },
          onEvent,
        });
        if (this.#isClosed) return;
        this.current = { ...loaded, running };
        this.failure = undefined;
        log.info({ version: loaded.version }, "the app serves");
        for (const listener of this.listeners) listener();
        return;
      } catch (cause) {
        if (this.#isClosed) return;
        if (!isTemporary(cause))
          throw new NodeError(
            "KHONSU_APP_FAILED",
            "Cannot declare the app's tables or run its migrations",
            cause,
          );
        if (attempts % ATTEMPTS_PER_WARNING === 0) log.warn({ err: cause }, "the app waits for the cluster");
        await setTimeout(RETRY_MS);
      }
    }
  }
}

/** A new cluster declares no tables until each of its nodes has reported its release. */
function isTemporary(error: unknown): boolean {
  if (isOutage(error) || isInDoubt(error)) return true;
  return isKhonsuError(error) && (error.retryable || error.code === "KHONSU_STORAGE_FORMAT");
}
