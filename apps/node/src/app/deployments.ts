/**
 * The versions of a node's app. A version serves once its tables are declared and its migrations have run.
 * Until then, and if that fails, the previous one does (AP-14). A version whose module has loaded supersedes
 * the earlier ones that do not serve yet (AP-31).
 */
import type { RunningApp } from "@khonsu/app";
import { systemRuntime } from "@khonsu/core";
import { codeOf, isError } from "@khonsu/core/errors";
import { describeFailure } from "../failure.ts";
import { Deployment, type DeploymentOptions } from "./deployment.ts";
import { FileWatcher } from "./file-watcher.ts";
import type { LoadedApp } from "./load-app.ts";

export interface ServingVersion extends LoadedApp {
  readonly running: RunningApp;
}

export interface DeploymentsOptions extends DeploymentOptions {
  /** Shows a refusal to the person who watches the node. Undefined if it belongs in the log. */
  readonly print: ((text: string) => void) | undefined;
}

/** A deployment that takes longer than this shows in the status. */
const SLOW_MS = 1000;
/** How long the first module may keep the node from listening, and so from showing a status. */
const FIRST_LOAD_MS = 5000;
const REASON_LENGTH_MAX = 400;

export class Deployments {
  /** A version that is replaced needs no closing: it finishes its calls and jobs, and then has no timers. */
  current: ServingVersion | undefined = undefined;
  /** Called whenever a version begins to serve. */
  readonly listeners = new Set<() => void>();
  readonly #options: DeploymentsOptions;
  readonly #watcher: FileWatcher | undefined;
  readonly #started = Promise.withResolvers<void>();
  /** Those that neither serve nor have failed, oldest first. */
  readonly #open = new Set<Deployment>();
  #serving: Deployment | undefined = undefined;
  /** Why the newest version was refused. An earlier one may still serve afterwards, and keeps this. */
  #refusal: { readonly error: Error; readonly earlier: ReadonlySet<Deployment> } | undefined = undefined;
  /** Versions change the store one at a time. Never rejects. */
  #last: Promise<unknown> = this.#started.promise;
  #isStarted = false;
  #isClosed = false;

  constructor(options: DeploymentsOptions) {
    this.#options = options;
    const onFailure = (err: unknown) => options.log.error({ err }, "the app cannot be watched");
    this.#watcher = options.settings.watch ? new FileWatcher(this.reload, onFailure) : undefined;
  }

  /** Why no version serves, nor will until the next reload. */
  get failure(): Error | undefined {
    return this.current === undefined && this.#open.size === 0 ? this.#refusal?.error : undefined;
  }

  /** Why the newest version was refused, in full. */
  get refusal(): string | undefined {
    return this.#refusal && describeFailure(this.#refusal.error);
  }

  get isDeploying(): boolean {
    return this.#open.size > 0;
  }

  /** What the operator should know about the versions that do not serve. */
  get notes(): string[] {
    const notes = [...this.#open].flatMap(({ isGivenUp, startedAt, step }) => {
      const milliseconds = this.#options.now() - startedAt;
      if (isGivenUp || milliseconds < SLOW_MS) return [];
      return `the deployment of the app has not finished after ${Math.floor(milliseconds / 1000)} s: ${step}`;
    });
    if (this.#refusal === undefined) return notes;
    const reason = this.#refusal.error.message.split("\n", 1)[0]!.slice(0, REASON_LENGTH_MAX);
    return [`the last deployment of the app was refused: ${reason}`, ...notes];
  }

  /**
   * Loads the first version. A module that takes long continues to load while the node starts.
   * @throws NodeError `KHONSU_APP_FAILED`
   */
  async open(): Promise<void> {
    const { promise: isSlow, resolve } = Promise.withResolvers<void>();
    const cancel = systemRuntime.schedule(FIRST_LOAD_MS, resolve);
    this.reload();
    const [first] = this.#open;
    try {
      await Promise.race([first!.loading, isSlow]).finally(cancel);
    } catch (error) {
      // A file was saved meanwhile.
      if (first!.isGivenUp) return;
      await this.close();
      throw error;
    }
  }

  /** Lets the versions use the store. */
  start(): void {
    this.#isStarted = true;
    this.#started.resolve();
  }

  readonly reload = (): void => {
    if (this.#isClosed) return;
    for (const earlier of this.#open) if (!earlier.isLoaded) earlier.giveUp();
    const deployment = new Deployment(this.#options, (file) => this.#watcher?.add(file));
    this.#open.add(deployment);
    this.#deploy(deployment)
      .catch((error) => {
        deployment.end();
        if (!deployment.isGivenUp) this.#refuse(deployment, error);
      })
      .finally(() => this.#open.delete(deployment));
  };

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#watcher?.close();
    for (const deployment of this.#open) {
      deployment.giveUp();
      deployment.end();
    }
    await this.current?.running.close();
    this.#serving?.end();
  }

  async #deploy(deployment: Deployment): Promise<void> {
    const loaded = await deployment.loading;
    for (const earlier of this.#open) {
      if (earlier === deployment) break;
      earlier.giveUp();
    }
    const serving = this.#last.then(async () =>
      this.#serve(deployment, { ...loaded, running: await deployment.start(loaded) }),
    );
    this.#last = serving.catch(() => {});
    await serving;
  }

  #serve(deployment: Deployment, version: ServingVersion): void {
    if (this.#isClosed) return;
    const replaced = this.#serving;
    this.#serving = deployment;
    this.current = version;
    if (!this.#refusal?.earlier.has(deployment)) this.#refusal = undefined;
    this.#options.log.info({ version: version.version }, "the app serves");
    for (const listener of this.listeners) listener();
    replaced?.end();
  }

  #refuse(deployment: Deployment, error: Error): void {
    const { log, print } = this.#options;
    const open = [...this.#open];
    this.#refusal = { error, earlier: new Set(open.slice(0, open.indexOf(deployment))) };
    const isFatal = this.current === undefined && open.length === 1;
    const serves = this.current === undefined ? "" : "; its previous version still serves";
    const what = isFatal ? "the app cannot start" : `the app was not reloaded${serves}`;
    // The command prints the error with which a node ends.
    if (isFatal && (print !== undefined || !this.#isStarted)) return;
    // The stack of a syntax error has only Node's own frames.
    const hasStack = deployment.isLoaded || !isError(error.cause) || error.cause.name !== "SyntaxError";
    if (print !== undefined) print(`khonsu: ${what}\n${describeFailure(error)}\n`);
    else log.error({ err: hasStack ? error : { code: codeOf(error), message: error.message } }, what);
  }
}
