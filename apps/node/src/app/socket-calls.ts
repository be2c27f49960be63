/** The calls of one WebSocket, from their items to their replies. */
import { type AppFunction, CallError, type CallRequest, type RunningApp } from "@khonsu/app";
import {
  ClientOrder,
  type ClientSubscriptions,
  errorCodeOf,
  errorReply,
  type Fields,
  isLargerThan,
  mayBeResent,
  OUT_OF_ORDER,
  type Position,
  routeFor,
} from "@khonsu/app/internal";
import { systemRuntime } from "@khonsu/core";
import { type AppRouteOptions, argumentsTooLarge } from "./app-route.ts";
import type { Identity } from "./callers.ts";

export interface CallOptions extends Pick<AppRouteOptions, "limits" | "onReply" | "settings"> {
  /** Resolves with the reply, and never rejects. */
  readonly call: (request: CallRequest, position?: Position) => Promise<string>;
  readonly confirm: RunningApp["confirm"];
  readonly functionOf: (name: string) => AppFunction | undefined;
}

type Mutations = ClientSubscriptions<string>["mutations"];

export class SocketCalls {
  readonly #options: CallOptions;
  readonly #mutations: Mutations;
  readonly #send: (item: string) => void;
  /** Undefined for a client of an earlier release, which resends its calls in any order. */
  #order: ClientOrder | undefined = undefined;
  /** The replies that may still be confirmed. Without this bound, confirmations would escape the limits. */
  #unconfirmedCount = 0;

  constructor(options: CallOptions, mutations: Mutations, send: (item: string) => void) {
    this.#options = options;
    this.#mutations = mutations;
    this.#send = send;
  }

  beginOrder(): void {
    this.#order = new ClientOrder(systemRuntime, { isResent: true });
  }

  resume(): void {
    this.#order?.resume(() => this.#send("resumed"));
  }

  /** @param identity an error if the token was refused */
  call(fields: Fields, identity: Identity | CallError, startedAt: number): void {
    const { call, functionOf, limits, onReply } = this.#options;
    const [number, id, name] = [fields.next(), fields.next(), fields.next()];
    const definition = functionOf(name);
    let open: Disposable | undefined;
    const finish = (reply: string): void => {
      if (definition?.kind !== "query") this.#order?.noteReply(reply);
      open?.[Symbol.dispose]();
      onReply(name, errorCodeOf(reply), systemRuntime.now() - startedAt);
      this.#send(`reply ${number} ${reply}`);
    };
    const isOutOfOrder = definition?.kind !== "query" && this.#order?.isSuspended === true;
    try {
      if (identity instanceof CallError) finish(errorReply(identity));
      // It is no failure of the function, so it is not counted.
      else if (isOutOfOrder) this.#send(`reply ${number} ${OUT_OF_ORDER}`);
      else {
        const request = { name, args: argumentsIn(fields, this.#options), caller: identity.caller, id };
        if (identity.account !== undefined) open = limits.admit(identity.account);
        this.#unconfirmedCount++;
        if (definition?.kind === "mutation") this.#mutate(request, definition, number, finish);
        else void call(request).then(finish);
        // Another node, or this one once it has started, may know the function as a mutation.
        if (definition === undefined && this.#order !== undefined) this.#order.isSuspended = true;
      }
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      finish(errorReply(error));
    }
  }

  confirm(fields: Fields, identity: Identity | CallError): void {
    if (identity instanceof CallError || this.#unconfirmedCount === 0) return;
    this.#unconfirmedCount--;
    this.#options.confirm({ id: fields.next(), name: fields.next(), caller: identity.caller });
  }

  #mutate(
    request: CallRequest,
    definition: AppFunction,
    number: string,
    finish: (reply: string) => void,
  ): void {
    const order = this.#order;
    const route = order === undefined ? "" : routeFor(definition.route, request.args);
    const position = order?.add(route);
    const start = (onEnd: (reply: string | undefined) => void): void =>
      void this.#options.call(request, position).then((reply) => {
        order?.end(route, position!, reply);
        // AP-24: the client resumes only after such a reply, so it does not wait for subscriptions.
        const isUrgent = order !== undefined && mayBeResent(errorCodeOf(reply));
        if (isUrgent) finish(reply);
        onEnd(isUrgent ? undefined : reply);
      });
    const onOverlap = () => order && this.#send(`overlap ${number}`);
    this.#mutations.add({ start, onReply: finish, onOverlap });
  }
}

/** @throws CallError `KHONSU_FRAME_TOO_LARGE` */
export function argumentsIn(fields: Fields, { settings }: Pick<CallOptions, "settings">): string | undefined {
  const args = fields.rest();
  if (isLargerThan(args, settings.argumentBytes)) throw argumentsTooLarge(settings);
  return args === "" ? undefined : args;
}
