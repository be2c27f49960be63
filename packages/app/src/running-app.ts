/** An app that serves calls on a store. It admits each call, and passes it to a queue or runs it alone. */

import { isKhonsuError, type MaybePromise } from "@khonsu/core";
import { PARTITION_PREFIX, partitionNameOf } from "@khonsu/core/tables";
import { type Api, apiOf } from "./api.ts";
import * as codec from "./arrow/codec.ts";
import { provideCodec } from "./arrow/on-demand.ts";
import { isCallId, timeOfId } from "./call-id.ts";
import type { App, AppFunction, User } from "./definition.ts";
import { deployOrResume } from "./deployment/last-deployment.ts";
import { type DeploymentControl, prepareStore } from "./deployment/prepare-store.ts";
import { CallError } from "./errors.ts";
import { type Caller, checkAccess, validArguments } from "./execution/admission.ts";
import { AloneRunner } from "./execution/alone.ts";
import { type AppStore, type Call, failureReply, UNAVAILABLE } from "./execution/call.ts";
import { Confirmations } from "./execution/confirmations.ts";
import { type Environment, environmentOf } from "./execution/environment.ts";
import { MutationQueue } from "./execution/mutation-queue.ts";
import { OutcomeRoutes } from "./execution/outcome-routes.ts";
import { expiredReply, INLINE_LENGTH_MAX, type OutcomeKey, outcomeKeyOf } from "./execution/outcomes.ts";
import type { Supervisor } from "./execution/supervisor.ts";
import { frozenUser } from "./frozen-user.ts";
import type { RunJobsResult } from "./job-api.ts";
import { newJobId } from "./jobs/job-id.ts";
import { JobSteps } from "./jobs/job-steps.ts";
import { type JobScope, jobNamesOf, jobWritersOf } from "./jobs/job-writer.ts";
import { runDueJobs } from "./jobs/run-due-jobs.ts";
import { StoreJobs } from "./jobs/store-jobs.ts";
import { LocalChannel } from "./live/local-channel.ts";
import { QuerySource } from "./live/query-source.ts";
import type { StartAppOptions } from "./options.ts";
import type { Position } from "./order/position.ts";
import type { RoutedApp } from "./partition-routes.ts";
import { errorCodeOf, errorReply, refusal } from "./reply.ts";
import { routeFor } from "./route.ts";

/** A call as it arrives over a network. */
export interface CallRequest {
  readonly name: string;
  /** As JSON; undefined if there are none. */
  readonly args: string | undefined;
  readonly caller: Caller;
  /** Makes a mutation safe to send again. Default: none, and its outcome is not stored. */
  readonly id?: string | undefined;
}

/** How far the time in an id may be ahead of the clock, in milliseconds. It delays the outcome's removal. */
const FUTURE_MS = 60_000;
const OVERLOADED = refusal("KHONSU_OVERLOADED", "Too many calls are open");

/**
 * Declares the app's tables in the store, runs its new migrations, and then serves calls. If a migration
 * fails, those before it stay committed.
 *
 * @example
 * ```ts
 * const { query, define } = app({ tables: { orders: Order } });
 * const shop = define({ orderCount: query({ run: ({ tables }) => tables.orders.count() }) });
 * await using running = await startApp(shop, db);
 * console.log(await running.as({ id: "alice" }).orderCount());
 * ```
 * @throws the error of `defineTable` or of a migration; CallError `KHONSU_INVALID_OPTION`
 */
export async function startApp<A extends App>(
  app: A,
  store: AppStore,
  options: StartAppOptions = {},
): Promise<RunningApp<A>> {
  const release = app.hold?.();
  try {
    const running = await deployApp(app, store, options, { keepsProgress: true });
    running.onClosed = release;
    if (options.jobs !== "manual") running.startJobs();
    return running;
  } catch (error) {
    release?.();
    throw error;
  }
}

/** Like `startApp`, for a node, which runs the jobs and decides when a version ends. @internal */
export async function deployApp<A extends App>(
  app: A,
  store: AppStore,
  options: StartAppOptions,
  control: DeploymentControl & {
    readonly supervisor?: Supervisor | undefined;
    /** Equal for all starts of the same code. Default: each start is a new version. */
    readonly version?: string | undefined;
  },
): Promise<RunningApp<A>> {
  provideCodec(codec);
  const environment = environmentOf(options, control.supervisor);
  const { app: routed, routes } = await deployOrResume(app, store, environment, async () => {
    const routed = await prepareStore(app, store, environment, control);
    const routes = new OutcomeRoutes(routed, store, environment);
    await routes.open();
    return { app: routed, routes };
  });
  return new RunningApp<A>(routed, store, routes, environment, control.version);
}

export class RunningApp<A extends App = App> implements AsyncDisposable {
  /** Calls as a client with access to all data, which may use internal and public functions. */
  readonly internal: Api<A>;
  /** Calls without an identity, which may use public functions. */
  readonly anonymous: Api<A>;
  /** @internal */
  readonly queries: QuerySource;
  /** @internal */
  readonly jobSteps: JobSteps;
  /** @internal */
  onClosed: (() => void) | undefined = undefined;
  readonly #app: App;
  readonly #store: AppStore;
  readonly #environment: Environment;
  readonly #alone: AloneRunner;
  readonly #routes: OutcomeRoutes;
  readonly #confirmations: Confirmations;
  readonly #queues = new Map<string, MutationQueue>();
  #jobsIn: Call["jobs"];
  /** Undefined on a node, and in the manual mode. */
  #jobs: StoreJobs | undefined = undefined;
  /** When idle queues were last dropped, by the runtime's clock. */
  #sweptAt = 0;
  #openCalls = 0;
  #openBytes = 0;
  #isClosed = false;

  /** @internal */
  constructor(
    app: RoutedApp,
    store: AppStore,
    routes: OutcomeRoutes,
    environment: Environment,
    version?: string,
  ) {
    this.#app = app;
    this.#store = store;
    this.#environment = environment;
    this.queries = new QuerySource(app, store, environment);
    this.internal = this.#apiOf({ kind: "client", name: "", isReadOnly: false });
    this.anonymous = this.#apiOf({ kind: "anonymous" });
    this.#alone = new AloneRunner(store, environment);
    this.#routes = routes;
    this.#confirmations = new Confirmations(store, environment);
    const jobScope: JobScope = {
      app,
      names: jobNamesOf(app),
      environment,
      now: environment.wallClock,
      onAdded: undefined,
    };
    this.#jobsIn = jobWritersOf(jobScope);
    this.jobSteps = new JobSteps(
      store,
      jobScope,
      version ?? (jobScope.names.size === 0 ? "" : newJobId(environment)),
      (call) => {
        const { route } = call.definition;
        return this.#isClosed ? Promise.resolve(UNAVAILABLE) : this.#queueOf(route).add(call, route);
      },
    );
  }

  /** An app without a function that can be a job does not look for any. @internal */
  startJobs(): void {
    const { scope } = this.jobSteps;
    if (scope.names.size === 0) return;
    this.#jobs = new StoreJobs(this.jobSteps);
    this.#jobsIn = jobWritersOf({ ...scope, onAdded: this.#jobs.onAdded });
  }

  /**
   * Runs the jobs that are due by this time, as if the clock showed it, and resolves when none is left. A
   * job that fails is due again after its backoff. This is for tests, with the option `jobs: "manual"`.
   *
   * @example
   * ```ts
   * const { mutation, define } = app({ tables: { orders: Order } });
   * const tick = mutation({ access: "internal", everyMs: 60_000, run: () => console.log("a minute") });
   * await using running = await startApp(define({ tick }), db, { jobs: "manual" });
   * await running.runJobs(Date.now() + 60_000);
   * ```
   * @param time a `Date`, or milliseconds since 1970. Default: the present.
   * @returns what has run and what has failed
   * @throws CallError `KHONSU_INVALID_OPTION`, `KHONSU_UNAVAILABLE`; the errors of the store
   */
  async runJobs(time: Date | number = this.#environment.wallClock()): Promise<RunJobsResult> {
    const refuse = (why: string) => new CallError("KHONSU_INVALID_OPTION", `Cannot run the jobs: ${why}`);
    if (this.#jobs !== undefined) throw refuse('start the app with the option jobs: "manual"');
    if (Number.isNaN(+new Date(+time))) throw refuse(`${time} is not a time`);
    return (await runDueJobs(this.jobSteps, Math.floor(+time))) as RunJobsResult;
  }

  /**
   * Returns a client for this user, whose mutations keep their order. Arguments and results are copied as
   * they would be over a network.
   */
  as({ id, issuer = "", claims = {} }: Pick<User, "id"> & Partial<User>): Api<A> {
    return this.#apiOf({ kind: "user", user: frozenUser({ id, issuer, claims }) });
  }

  /**
   * Serves a call for a server of your own, which has authenticated the caller. Resolves with the JSON of
   * `{ result }` or `{ error }`, which is safe to send to the caller. Never rejects.
   */
  respond(request: CallRequest): Promise<string> {
    return this.serve(request, undefined);
  }

  /** Like `respond`. The caller ends the position with the reply. @internal */
  async serve(
    request: CallRequest,
    position: Position | undefined,
    onFailure?: Call["onFailure"],
  ): Promise<string> {
    const { limits } = this.#environment;
    const bytes = request.args?.length ?? 0;
    if (this.#openCalls >= limits.openCallsMax || this.#openBytes + bytes > limits.openBytesMax)
      return OVERLOADED;
    this.#openCalls++;
    this.#openBytes += bytes;
    try {
      const taken = this.#admit(request);
      const reply = await this.#run(
        request,
        taken instanceof Promise ? await taken : taken,
        position,
        onFailure,
      );
      this.expectConfirmation(request, reply);
      return reply;
    } catch (error) {
      return error instanceof CallError
        ? errorReply(error)
        : failureReply({ name: request.name, onFailure }, error, this.#environment);
    } finally {
      this.#openCalls--;
      this.#openBytes -= bytes;
    }
  }

  /**
   * Says that the caller has got the reply to this mutation, and will not send it again. A long reply is then
   * dropped from the store. The id stays, so a copy of the call that is still on its way does not run.
   * Any other call is ignored.
   */
  confirm({ name, caller, id }: Pick<CallRequest, "name" | "caller"> & { readonly id: string }): void {
    if (!this.#confirmations.isIdle && !this.#isClosed)
      this.#confirmations.confirm(outcomeKeyOf(id, name, caller));
  }

  /** Lets `confirm` drop a reply, which may have come from another node. @internal */
  expectConfirmation(request: CallRequest, reply: string): void {
    if (reply.length <= INLINE_LENGTH_MAX || request.id === undefined) return;
    if (this.#functionOf(request.name).kind === "query" || errorCodeOf(reply)?.startsWith("KHONSU_")) return;
    const expect = (outcome: OutcomeKey | undefined) => outcome && this.#confirmations.expect(outcome);
    void Promise.resolve(this.#outcomeOf(request, request.id)).then(expect);
  }

  /**
   * Finishes the current batches, and ends all other calls. Running actions are aborted, and get a second to
   * store their outcomes. The store stays open.
   */
  async close(): Promise<void> {
    const actions = this.#jobs?.close();
    if (actions !== undefined) await actions;
    this.#isClosed = true;
    this.queries.close();
    this.#alone.close();
    this.#confirmations.close();
    await Promise.all(Array.from(this.#queues.values(), (queue) => queue.close()));
    this.onClosed?.();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** AP-1. @throws CallError */
  #admit({ name, args: text, caller, id }: CallRequest): MaybePromise<Call["takeArguments"]> {
    const definition = this.#functionOf(name);
    checkAccess(name, definition, caller);
    if (id !== undefined && !isCallId(id)) {
      const form = "13 digits with the time in milliseconds, a dash, and 16 to 64 random letters and digits";
      throw new CallError("KHONSU_INVALID_OPTION", `Cannot call ${name}: the id must be ${form}`);
    }
    const validate = () => validArguments(name, definition, text, this.#environment);
    const validations = definition.args && this.#environment.validations;
    if (validations === undefined) return validateFirst(validate);
    const call = { name, user: caller.kind === "user" ? caller.user : undefined, id };
    return validations.run(call, () => validateFirst(validate), unlessInvalid);
  }

  #run(
    request: CallRequest,
    takeArguments: Call["takeArguments"],
    position: Position | undefined,
    onFailure: Call["onFailure"],
  ): MaybePromise<string> {
    const { name, caller, id } = request;
    const definition = this.#functionOf(name);
    const user = caller.kind === "user" ? caller.user : undefined;
    const start = (outcome: OutcomeKey | undefined) => {
      if (this.#isClosed) return UNAVAILABLE;
      const call: Call = {
        id,
        name,
        definition,
        tables: this.#app.tables,
        jobs: definition.kind === "query" ? undefined : this.#jobsIn,
        isJob: false,
        args: request.args,
        user,
        takeArguments,
        outcome,
        position,
        onFailure,
      };
      if (definition.kind === "query") return this.#alone.run(call);
      const route = outcome?.route ?? routeFor(definition.route, request.args);
      const queue = this.#queueOf(route);
      const add = () => queue.add(call, route);
      return position === undefined ? add() : position.sendTo(queue, add);
    };
    if (id === undefined || definition.kind === "query" || this.#isClosed) return start(undefined);
    const now = this.#environment.wallClock();
    if (timeOfId(id) >= now + FUTURE_MS) return expiredReply(now);
    const outcome = this.#outcomeOf(request, id);
    const startWith = (known: OutcomeKey | undefined) => (known === undefined ? UNAVAILABLE : start(known));
    return outcome instanceof Promise ? outcome.then(startWith) : startWith(outcome);
  }

  /** Undefined if the store cannot tell at present. */
  #outcomeOf({ name, args, caller }: CallRequest, id: string): MaybePromise<OutcomeKey | undefined> {
    const key = outcomeKeyOf(id, name, caller);
    const keyIn = (route: string | undefined) =>
      route === undefined ? undefined : { route: routeFor(route, args), key };
    const route = this.#routes.routeOf(name, timeOfId(id));
    return route instanceof Promise ? route.then(keyIn) : keyIn(route);
  }

  /** It has its route in the form that `routeFor` takes. @internal */
  findFunction(name: string): AppFunction | undefined {
    const { functions } = this.#app;
    return Object.hasOwn(functions, name) ? functions[name] : undefined;
  }

  #functionOf(name: string): AppFunction {
    const found = this.findFunction(name);
    if (found !== undefined) return found;
    throw new CallError(
      "KHONSU_FUNCTION_UNKNOWN",
      `There is no function ${JSON.stringify(name.slice(0, 128))}`,
    );
  }

  /** AP-48: with a queue for each partition, a batch would hold few calls. */
  #queueOf(route: string): MutationQueue {
    const table = partitionNameOf(route)?.table;
    const name = table === undefined ? route : `${PARTITION_PREFIX}${this.#store.shardOf?.(route)} ${table}`;
    let queue = this.#queues.get(name);
    if (queue === undefined) {
      this.#dropIdleQueues();
      queue = new MutationQueue(this.#store, this.#alone, this.#environment);
      this.#queues.set(name, queue);
    }
    return queue;
  }

  /** Arguments can name any number of routes. */
  #dropIdleQueues(): void {
    const { limits, runtime } = this.#environment;
    if (runtime.now() - this.#sweptAt < limits.timeoutMs) return;
    for (const [name, queue] of this.#queues) if (queue.isIdleSince(this.#sweptAt)) this.#queues.delete(name);
    this.#sweptAt = runtime.now();
  }

  #apiOf(caller: Caller): Api<A> {
    return apiOf(new LocalChannel(this, caller));
  }
}

/** @throws CallError `KHONSU_INVALID_ARGUMENTS` */
function validateFirst(validate: () => MaybePromise<unknown>): MaybePromise<Call["takeArguments"]> {
  try {
    const args = validate();
    if (!(args instanceof Promise)) return firstThen(args, validate);
    return args.then((valid) => firstThen(valid, validate), unlessInvalid);
  } catch (error) {
    return unlessInvalid(error);
  }
}

/** A body may change its arguments, so each further run gets a new copy from the validator. */
function firstThen(first: unknown, validate: () => MaybePromise<unknown>): Call["takeArguments"] {
  let isTaken = false;
  return () => {
    if (isTaken) return validate();
    isTaken = typeof first === "object" && first !== null;
    return first;
  };
}

/** AP-7: a broken validator fails the call as its body would, unless an earlier attempt has an outcome. */
function unlessInvalid(error: unknown): Call["takeArguments"] {
  if (isKhonsuError(error, "KHONSU_INVALID_ARGUMENTS")) throw error;
  return () => Promise.reject(error);
}
