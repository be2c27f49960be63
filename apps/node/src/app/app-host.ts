/** The app of a node. It connects the route, the users and the other nodes to the version that serves. */
import type { AppFunction, AppStore } from "@khonsu/app";
import {
  type FollowLedKeys,
  type ForwardedCall,
  Forwarder,
  type ForwardingOptions,
  type JobSteps,
  type Position,
  refusal,
  ShardJobs,
  SOCKET_PATH,
  serveForwarded,
} from "@khonsu/app/internal";
import type { ShardAccess } from "@khonsu/cluster/internal";
import { systemRuntime } from "@khonsu/core";
import type { StreamRoutes } from "@khonsu/transport-connect/internal";
import { unsentBytesMax } from "../node/client-access.ts";
import type { AppSettings } from "../node/config/app-settings.ts";
import type { NodeConfig } from "../node/config/schema.ts";
import type { HttpAccess } from "../node/http/http-access.ts";
import type { HttpRoute } from "../node/http/http-routes.ts";
import type { Telemetry } from "../node/metrics/telemetry.ts";
import { AppLog } from "./app-log.ts";
import { appRoute } from "./app-route.ts";
import { AppSocket, type AppSocketOptions } from "./app-socket.ts";
import { CallerLimits } from "./caller-limits.ts";
import { sourceOf } from "./callers.ts";
import { Deployments } from "./deployments.ts";
import { keySourceOf } from "./key-sources.ts";
import { loadApp } from "./load-app.ts";
import { type AppLogView, RecentLines } from "./recent-lines.ts";
import { SubscriptionLimits } from "./subscription-limits.ts";
import { isolatedShards } from "./supervision/isolated-shards.ts";
import { Watchdog } from "./supervision/watchdog.ts";
import { Users } from "./users.ts";

export interface AppHostOptions {
  readonly config: NodeConfig;
  readonly settings: AppSettings;
  /** @param wrap receives the access to the shards, and returns the one that the store uses */
  readonly storeWith: (wrap: (shards: ShardAccess) => ShardAccess) => AppStore;
  readonly telemetry: Pick<Telemetry, "log" | "metrics">;
  readonly forwarding: ForwardingOptions;
  readonly followLedKeys: FollowLedKeys;
  /** Whether the node owns its process. */
  readonly isProcess: boolean;
}

export interface AppRoutes {
  readonly http: HttpRoute;
  readonly addSocket: (streams: StreamRoutes) => void;
}

const STARTING = refusal("KHONSU_UNAVAILABLE", "The app is starting");

export class AppHost {
  readonly #options: AppHostOptions;
  readonly #deployments: Deployments;
  readonly #users: Users | undefined;
  readonly #forwarder: Forwarder;
  readonly #recent: RecentLines;
  /** Undefined until the app serves. */
  #jobs: ShardJobs | undefined = undefined;
  #runsJobs = true;
  #isClosed = false;

  private constructor(
    options: AppHostOptions,
    deployments: Deployments,
    users: Users | undefined,
    recent: RecentLines,
  ) {
    this.#options = options;
    this.#deployments = deployments;
    this.#users = users;
    this.#forwarder = new Forwarder(options.forwarding);
    this.#recent = recent;
    deployments.listeners.add(() => this.#onVersion());
  }

  /**
   * Loads the app before the node opens, so that a mistake in it is reported at once.
   * @throws NodeError `KHONSU_APP_FAILED`, `KHONSU_CONFIG_INVALID`
   */
  static async open(options: AppHostOptions): Promise<AppHost> {
    const { config, settings, storeWith, telemetry } = options;
    const recent = new RecentLines();
    const logger = recent.keepingErrorsOf(telemetry.log);
    const log = new AppLog(logger);
    const unread = config.users?.jwks ? "users.jwks could not be fetched" : "users.keyFile could not be read";
    const onFailure = (err: unknown) => log.warn(`the keys of ${unread}`, { err });
    const platform = { runtime: systemRuntime, wallClock: Date.now, onFailure };
    const users =
      config.users && (await Users.open(config.users, { ...platform, source: keySourceOf(config.users) }));
    const limitMs = settings.blockingMs ?? settings.timeoutMs;
    const isDeploying = (): boolean => deployments.isDeploying;
    const watchdog = options.isProcess ? new Watchdog({ limitMs, log: logger, isDeploying }) : undefined;
    const tracker = watchdog?.tracker;
    const deployments = new Deployments({
      settings,
      store: storeWith((shards) => (tracker === undefined ? shards : isolatedShards(shards, tracker))),
      tracker,
      log: telemetry.log,
      onEvent: (event) =>
        event.kind === "crossedShards"
          ? telemetry.metrics.functions.onCrossShardCall(event.name)
          : log.onEvent(event),
      load: loadApp,
      now: systemRuntime.now,
      print: settings.watch && options.isProcess ? (text) => process.stderr.write(text) : undefined,
    });
    watchdog?.start();
    if (tracker !== undefined) recent.keepConsole(() => tracker.current);
    await deployments.open().catch((error) => {
      users?.close();
      throw error;
    });
    return new AppHost(options, deployments, users, recent);
  }

  /** Undefined until the app serves. */
  get version(): string | undefined {
    return this.#deployments.current?.version;
  }

  /** Undefined until the app serves. */
  get jobSteps(): JobSteps | undefined {
    return this.#deployments.current?.running.jobSteps;
  }

  /** Why the app will never serve. */
  get failure(): Error | undefined {
    return this.#deployments.failure;
  }

  /** What keeps the node from being ready. */
  get problems(): readonly string[] {
    return this.version !== undefined ? [] : [this.failure?.message ?? "the app is starting"];
  }

  get warnings(): readonly string[] {
    return [...(this.failure === undefined ? this.#deployments.notes : []), ...(this.#users?.warnings ?? [])];
  }

  get log(): AppLogView {
    return { lines: this.#recent.lines, refusal: this.#deployments.refusal };
  }

  start(): void {
    this.#deployments.start();
    // SIGHUP has to end a node whose terminal is closed, and Node reserves SIGUSR1.
    if (this.#options.isProcess) process.on("SIGUSR2", this.#deployments.reload);
  }

  routes(access: HttpAccess): AppRoutes {
    const { config, settings, telemetry } = this.#options;
    const limits = new CallerLimits(settings, systemRuntime.now);
    const options: AppSocketOptions = {
      settings,
      limits,
      unsentBytesMax: unsentBytesMax(config),
      subscriptionLimits: new SubscriptionLimits(limits, systemRuntime.now),
      access,
      users: this.#users,
      origins: config.browserOrigins,
      call: (request, position) => this.#respond(request, position),
      confirm: (call) => this.#deployments.current?.running.confirm(call),
      functionOf: (name) => this.#functionOf(name),
      source: () => this.#deployments.current?.running.queries,
      onReload: (listener) => {
        this.#deployments.listeners.add(listener);
        return () => this.#deployments.listeners.delete(listener);
      },
      // Callers choose the names, so only those of functions become labels.
      onReply: (name, code, milliseconds) =>
        telemetry.metrics.functions.onCall(this.#functionOf(name) ? name : "", code, milliseconds),
    };
    return {
      http: appRoute(options),
      addSocket: ({ sockets, unsent }) =>
        sockets.set(
          SOCKET_PATH,
          (request) => (stream) =>
            new AppSocket(stream, sourceOf(request, access), unsent.ofSocket(request), options),
        ),
    };
  }

  /** Serves a call from another node. During a rollout this node may lack the function, or its users. */
  respondToPeer(body: string): Promise<string> {
    return serveForwarded(body, async (call) => {
      const definition = this.#functionOf(call.name);
      // AP-12: a node with users has authenticated its peers.
      const isTrusted = call.caller.kind !== "user" || this.#users !== undefined;
      if (this.#isClosed || definition === undefined || !isTrusted) return undefined;
      return this.#forwarder.respondToPeer(call, definition, this.#deployments.current!.running);
    });
  }

  /**
   * Starts no further job, and gives the running actions so long to end. It comes before `close`, since they
   * need the app and the node to store their outcomes. Undefined if there is nothing to wait for.
   */
  endJobs(graceMs: number): Promise<void> | undefined {
    this.#runsJobs = false;
    return this.#jobs?.close(graceMs);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#users?.close();
    await this.#deployments.close();
  }

  #onVersion(): void {
    const { followLedKeys, telemetry } = this.#options;
    const { jobSteps, queries } = this.#deployments.current!.running;
    queries.onRun = (name) => telemetry.metrics.functions.onSubscriptionRun(name);
    if (this.#jobs !== undefined) this.#jobs.deploy(jobSteps);
    else if (this.#runsJobs)
      this.#jobs = new ShardJobs(jobSteps, followLedKeys, ({ name, result }) =>
        telemetry.metrics.jobs.onRun(name, result),
      );
  }

  #respond(call: ForwardedCall, position: Position | undefined): Promise<string> {
    const { current } = this.#deployments;
    if (current === undefined) return Promise.resolve(STARTING);
    return this.#forwarder.respond(call, this.#functionOf(call.name), current.running, position);
  }

  #functionOf(name: string): AppFunction | undefined {
    return this.#deployments.current?.running.findFunction(name);
  }
}
