/** An app that serves calls on a store. It admits each call, and passes it to a queue or runs it alone. */
import { isKhonsuError } from "@khonsu/core";
import { type Caller, checkAccess, validArguments } from "./admission.ts";
import { type Api, apiOf } from "./api.ts";
import { idPrefixAt, isCallId } from "./call-id.ts";
import type { App, AppFunction, User } from "./definition.ts";
import { CallError } from "./errors.ts";
import { AloneRunner } from "./execution/alone.ts";
import { type AppStore, type Call, failureReply, UNAVAILABLE } from "./execution/call.ts";
import { MutationQueue } from "./execution/mutation-queue.ts";
import { expiredReply, outcomeKeyOf } from "./execution/outcomes.ts";
import { toJson } from "./json.ts";
import { type Environment, environmentOf, type StartAppOptions } from "./options.ts";
import { errorReply, refusal, resultOf } from "./reply.ts";
import { prepareStore } from "./schema.ts";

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
 * Declares the app's tables in the store, runs its new migrations, and then serves calls.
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
  const environment = environmentOf(options);
  await prepareStore(app, store, environment);
  return new RunningApp(app, store, environment);
}

export class RunningApp<A extends App = App> implements AsyncDisposable {
  /** Calls as a client with access to all data, which may use internal and public functions. */
  readonly internal: Api<A> = this.#apiOf({ kind: "client", name: "", isReadOnly: false });
  /** Calls without an identity, which may use public functions. */
  readonly anonymous: Api<A> = this.#apiOf({ kind: "anonymous" });
  readonly #app: A;
  readonly #store: AppStore;
  readonly #environment: Environment;
  readonly #alone: AloneRunner;
  readonly #queues = new Map<string, MutationQueue>();
  #openCalls = 0;
  #openBytes = 0;
  #isClosed = false;

  /** @internal */
  constructor(app: A, store: AppStore, environment: Environment) {
    this.#app = app;
    this.#store = store;
    this.#environment = environment;
    this.#alone = new AloneRunner(store, environment);
  }

  /** Calls as this user. Arguments and results are copied as they would be over a network. */
  as({ id, issuer = "", claims = {} }: Pick<User, "id"> & Partial<User>): Api<A> {
    return this.#apiOf({ kind: "user", user: { id, issuer, claims } });
  }

  /**
   * Serves a call for a server of your own, which has authenticated the caller. Resolves with the JSON of
   * `{ result }` or `{ error }`, which is safe to send to the caller. Never rejects.
   */
  async respond(request: CallRequest): Promise<string> {
    const { limits } = this.#environment;
    const bytes = request.args?.length ?? 0;
    if (this.#openCalls >= limits.openCallsMax || this.#openBytes + bytes > limits.openBytesMax)
      return OVERLOADED;
    this.#openCalls++;
    this.#openBytes += bytes;
    try {
      return await this.#run(request);
    } catch (error) {
      return error instanceof CallError
        ? errorReply(error)
        : failureReply(request.name, error, this.#environment);
    } finally {
      this.#openCalls--;
      this.#openBytes -= bytes;
    }
  }

  /**
   * Records that the caller has received the reply to a call, and will not send it again, so that its stored
   * reply may be dropped. The call may be a query, or may never have been made. Never throws.
   */
  confirm(_call: Pick<CallRequest, "name" | "caller"> & { readonly id: string }): void {}

  /** Finishes the current batches, and ends all other calls. The store stays open. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#alone.close();
    await Promise.all(Array.from(this.#queues.values(), (queue) => queue.close()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run({ name, args: text, caller, id }: CallRequest): Promise<string> {
    let definition = this.#functionOf(name);
    checkAccess(name, definition, caller);
    if (id !== undefined && !isCallId(id)) {
      const form = "13 digits with the time in milliseconds, a dash, and 16 to 64 random letters and digits";
      throw new CallError("KHONSU_INVALID_OPTION", `Cannot call ${name}: the id must be ${form}`);
    }
    const args = await validArguments(name, definition, text, this.#environment).catch((error) => {
      if (isKhonsuError(error, "KHONSU_INVALID_ARGUMENTS")) throw error;
      // AP-7: a broken validator fails the call as its body would, unless an earlier attempt has an outcome.
      definition = { ...definition, run: () => Promise.reject(error) };
    });
    if (this.#isClosed) return UNAVAILABLE;
    const user = caller.kind === "user" ? caller.user : undefined;
    const call: Call = { name, definition, tables: this.#app.tables, user, args, outcomeKey: undefined };
    if (definition.kind === "query") return this.#alone.run(call);
    const queue = this.#queueOf(definition.route);
    if (id === undefined) return queue.add(call);
    const now = this.#environment.wallClock();
    if (id >= idPrefixAt(now + FUTURE_MS)) return expiredReply(now);
    return queue.add({ ...call, outcomeKey: outcomeKeyOf(id, name, caller) });
  }

  #functionOf(name: string): AppFunction {
    const { functions } = this.#app;
    if (Object.hasOwn(functions, name)) return functions[name]!;
    throw new CallError(
      "KHONSU_FUNCTION_UNKNOWN",
      `There is no function ${JSON.stringify(name.slice(0, 128))}`,
    );
  }

  #queueOf(route: string): MutationQueue {
    let queue = this.#queues.get(route);
    if (queue === undefined) {
      queue = new MutationQueue(route, this.#store, this.#alone, this.#environment);
      this.#queues.set(route, queue);
    }
    return queue;
  }

  #apiOf(caller: Caller): Api<A> {
    return apiOf(async (name, args) =>
      resultOf(await this.respond({ name, args: args === undefined ? args : toJson(args), caller })),
    );
  }
}
