/** The app of a node: it is loaded before the node opens, and serves once its migrations have run. */
import { setTimeout } from "node:timers/promises";
import { type App, type AppEvent, type AppStore, type RunningApp, startApp } from "@khonsu/app";
import { isInDoubt, isOutage, refusal } from "@khonsu/app/internal";
import { systemRuntime } from "@khonsu/core";
import type { ClusterSecret } from "@khonsu/transport-connect/internal";
import type { AppSettings } from "../node/config/app-settings.ts";
import { NodeError } from "../node/config/errors.ts";
import type { NodeConfig } from "../node/config/schema.ts";
import type { HttpAccess } from "../node/http/http-access.ts";
import type { HttpRoute } from "../node/http/http-routes.ts";
import type { Telemetry } from "../node/metrics/telemetry.ts";
import { authenticatesPeers } from "../node/security/open-to-peers.ts";
import { appRoute } from "./app-route.ts";
import { type ForwardedCall, type ForwardingOptions, forward, serveForwarded } from "./forwarding.ts";
import { loadApp } from "./load-app.ts";
import { Users } from "./users.ts";

export interface AppHostOptions {
  readonly config: NodeConfig;
  readonly settings: AppSettings;
  readonly secret: ClusterSecret | undefined;
  readonly store: AppStore;
  readonly telemetry: Pick<Telemetry, "log" | "metrics">;
  readonly forwarding: ForwardingOptions;
  /** Whether the node owns its process. */
  readonly isProcess: boolean;
}

const STARTING = refusal("KHONSU_UNAVAILABLE", "The app is starting");
const START_PAUSE_MS = 200;
/** A link serves a limited number of requests at a time, and slow calls must not take them all. */
const FORWARDED_MAX = 1024;
/** A warning that can recur with every call is logged once in this many milliseconds. */
const WARNING_MS = 60_000;

export class AppHost {
  /** Why the app will never serve. */
  failure: NodeError | undefined = undefined;
  readonly #options: AppHostOptions;
  readonly #app: App;
  readonly #warnedAt = new Map<string, number>();
  #users: Users | undefined = undefined;
  #running: RunningApp | undefined = undefined;
  #forwardedCount = 0;
  #isClosed = false;

  private constructor(options: AppHostOptions, app: App) {
    this.#options = options;
    this.#app = app;
  }

  /** @throws NodeError `KHONSU_APP_FAILED`, `KHONSU_CONFIG_INVALID` */
  static async open(options: AppHostOptions): Promise<AppHost> {
    const { config, secret, settings } = options;
    if (config.users !== undefined && !authenticatesPeers(config, secret)) {
      const why = "without a cluster secret or tls.peerCa, any user could join as a node and read everything";
      throw new NodeError("KHONSU_CONFIG_INVALID", `Cannot serve users: ${why}`);
    }
    const host = new AppHost(options, await loadApp(settings.module));
    const onFailure = (err: unknown) => host.#warn("the keys of users.jwks could not be fetched", { err });
    host.#users = config.users && (await Users.open(config.users, onFailure));
    return host;
  }

  /** What keeps the node from being ready. */
  get problems(): readonly string[] {
    return this.#running !== undefined ? [] : [this.failure?.message ?? "the app is starting"];
  }

  /** Declares the tables and runs the migrations, however long the cluster is unavailable. Never rejects. */
  async start(): Promise<void> {
    const { isProcess, settings, store, telemetry } = this.#options;
    // By default a promise that a function has forgotten to await would end the process.
    const onRejection = (err: unknown) => telemetry.log.error({ err }, "nothing awaits a rejected promise");
    if (isProcess) process.on("unhandledRejection", onRejection);
    const options = {
      limits: { timeoutMs: settings.timeoutMs },
      onEvent: (event: AppEvent) => this.#log(event),
    };
    while (this.#running === undefined && !this.#isClosed) {
      try {
        this.#running = await startApp(this.#app, store, options);
        telemetry.log.info({ functions: Object.keys(this.#app.functions).length }, "the app serves");
      } catch (err) {
        if (this.#isClosed) return;
        if (!isOutage(err) && !isInDoubt(err)) {
          this.failure = new NodeError(
            "KHONSU_APP_FAILED",
            "Cannot declare the app's tables or run its migrations",
            err,
          );
          return telemetry.log.error({ err }, this.failure.message);
        }
        await setTimeout(START_PAUSE_MS);
      }
    }
  }

  route(access: HttpAccess): HttpRoute {
    const { config, settings, telemetry } = this.#options;
    return appRoute({
      settings,
      access,
      users: this.#users,
      origins: config.browserOrigins,
      call: (request) => this.#respond({ ...request, hops: 0 }),
      // Callers choose the names, so only those of functions become labels.
      onReply: (name, code, milliseconds) =>
        telemetry.metrics.onCall(Object.hasOwn(this.#app.functions, name) ? name : "", code, milliseconds),
    });
  }

  /** Serves a call from another node. During a rollout this node may lack the function, or its users. */
  respondToPeer(body: Uint8Array): Promise<Uint8Array> {
    return serveForwarded(body, async (call) => {
      const isServed =
        this.#running !== undefined && !this.#isClosed && Object.hasOwn(this.#app.functions, call.name);
      // AP-12: a node with users has authenticated its peers.
      const isTrusted = call.caller.kind !== "user" || this.#users !== undefined;
      return isServed && isTrusted ? this.#respond(call) : undefined;
    });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#running?.close();
  }

  async #respond(call: ForwardedCall): Promise<string> {
    if (this.#running === undefined) return STARTING;
    const { functions } = this.#app;
    const definition = Object.hasOwn(functions, call.name) ? functions[call.name] : undefined;
    if (definition !== undefined && this.#forwardedCount < FORWARDED_MAX) {
      this.#forwardedCount++;
      const reply = await forward(call, definition, this.#options.forwarding).finally(
        () => this.#forwardedCount--,
      );
      if (reply !== undefined) return reply;
    }
    return this.#running.respond(call);
  }

  #log(event: AppEvent): void {
    const { log } = this.#options.telemetry;
    if (event.kind === "failed")
      log.error({ function: event.name, id: event.id, err: event.error }, "a function has failed");
    else if (event.kind === "hookFailed")
      log.error({ function: event.name, err: event.error }, "a commit hook has failed");
    else if (event.kind === "storeFailed") this.#warn("calls could not be committed", { err: event.error });
    else if (event.kind === "slow")
      this.#warn(`the function ${event.name} is slow`, { milliseconds: Math.round(event.milliseconds) });
    else log.info({ migration: event.name }, "a migration has run");
  }

  #warn(message: string, fields: object): void {
    const now = systemRuntime.now();
    if (now - (this.#warnedAt.get(message) ?? Number.NEGATIVE_INFINITY) < WARNING_MS) return;
    this.#warnedAt.set(message, now);
    this.#options.telemetry.log.warn(fields, message);
  }
}
