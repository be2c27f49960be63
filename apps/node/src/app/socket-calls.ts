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
  refusal,
  routeFor,
} from "@khonsu/app/internal";
import { systemRuntime } from "@khonsu/core";
import { type AppRouteOptions, argumentsTooLarge } from "./app-route.ts";
import type { Identity } from "./callers.ts";
import { QueryNotices } from "./query-notices.ts";

export interface CallOptions extends Pick<AppRouteOptions, "limits" | "onReply" | "settings"> {
  /** Resolves with the reply, and never rejects. */
  readonly call: (request: CallRequest, position?: Position) => Promise<string>;
  readonly confirm: RunningApp["confirm"];
  readonly functionOf: (name: string) => AppFunction | undefined;
}

type Mutations = ClientSubscriptions<string>["mutations"];

/** A reply of up to this many characters is sent however much the client has left unread. */
const SHORT_REPLY_LENGTH = 1024;
const NO_ROOM = refusal("KHONSU_OVERLOADED", "Cannot send the result: too many earlier replies are unread");

export class SocketCalls {
  readonly #options: CallOptions;
  readonly #mutations: Mutations;
  readonly #send: (item: string) => void;
  readonly #hasRoom: () => boolean;
  readonly #order = new ClientOrder(systemRuntime, { isResent: true });
  readonly #queries: QueryNotices;
  /** The replies that may still be confirmed. Without this bound, confirmations would escape the limits. */
  #unconfirmedCount = 0;

  /** @param hasRoom whether the socket can queue a further large reply */
  constructor(
    options: CallOptions,
    mutations: Mutations,
    send: (item: string) => void,
    hasRoom: () => boolean,
  ) {
    this.#hasRoom = hasRoom;
    this.#options = options;
    this.#mutations = mutations;
    this.#send = send;
    this.#queries = new QueryNotices(systemRuntime, send);
  }

  resume(): void {
    this.#order.resume(() => this.#send("resumed"));
  }

  /** @param identity an error if the client or its token was refused */
  call(fields: Fields, identity: Identity | CallError, startedAt: number): void {
    const { functionOf, limits } = this.#options;
    const [number, id, name] = [fields.next(), fields.next(), fields.next()];
    const definition = functionOf(name);
    const order = definition?.kind === "query" ? undefined : this.#order;
    const call = new SocketCall(this.#options, this.#send, order, number, name, startedAt);
    try {
      if (identity instanceof CallError) call.onReply(errorReply(identity));
      // It is no failure of the function, so it is not counted.
      else if (order?.isSuspended) this.#send(`reply ${number} ${OUT_OF_ORDER}`);
      else {
        const request = { name, args: argumentsIn(fields, this.#options), caller: identity.caller, id };
        if (identity.account !== undefined) call.share = limits.admit(identity.account);
        this.#unconfirmedCount++;
        if (definition?.kind === "mutation") this.#mutations.add(call.asMutation(request, definition));
        else {
          const replying = this.#options.call(request);
          const queries = definition?.kind === "query" ? this.#queries : undefined;
          queries?.begin(number);
          void replying.then((result) => {
            // CL-17: a query has no effects, so its result can be dropped. The client then sends it again.
            const reply =
              result.length <= SHORT_REPLY_LENGTH || definition === undefined || this.#hasRoom()
                ? result
                : NO_ROOM;
            queries?.end(number, reply);
            call.onReply(reply);
          });
        }
        // Another node, or this one once it has started, may know the function as a mutation.
        if (definition === undefined) order?.suspend();
      }
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      call.onReply(errorReply(error));
    }
  }

  confirm(fields: Fields, identity: Identity | CallError): void {
    if (identity instanceof CallError || this.#unconfirmedCount === 0) return;
    this.#unconfirmedCount--;
    this.#options.confirm({ id: fields.next(), name: fields.next(), caller: identity.caller });
  }
}

class SocketCall {
  /** Of its caller's limit of open calls. */
  share: Disposable | undefined = undefined;
  readonly #options: CallOptions;
  readonly #send: (item: string) => void;
  /** Undefined for a query. */
  readonly #order: ClientOrder | undefined;
  readonly #number: string;
  readonly #name: string;
  readonly #startedAt: number;
  #request: CallRequest | undefined = undefined;
  #route = "";
  #position: Position | undefined = undefined;

  constructor(
    options: CallOptions,
    send: (item: string) => void,
    order: ClientOrder | undefined,
    number: string,
    name: string,
    startedAt: number,
  ) {
    this.#options = options;
    this.#send = send;
    this.#order = order;
    this.#number = number;
    this.#name = name;
    this.#startedAt = startedAt;
  }

  /** It takes its position now, although it may start only after the client's queries have run. */
  asMutation(request: CallRequest, { route }: AppFunction): this {
    this.#request = request;
    this.#route = routeFor(route, request.args);
    this.#position = this.#order!.add(this.#route);
    return this;
  }

  start(onEnd: (reply: string | undefined) => void): void {
    void this.#options.call(this.#request!, this.#position).then((reply) => {
      this.#order!.end(this.#route, this.#position!, reply);
      // AP-24: the client resumes only after such a reply, so it does not wait for subscriptions.
      const isUrgent = mayBeResent(errorCodeOf(reply));
      if (isUrgent) this.onReply(reply);
      onEnd(isUrgent ? undefined : reply);
    });
  }

  onReply(reply: string): void {
    this.#order?.noteReply(reply);
    this.share?.[Symbol.dispose]();
    this.#options.onReply(this.#name, errorCodeOf(reply), systemRuntime.now() - this.#startedAt);
    this.#send(`reply ${this.#number} ${reply}`);
  }

  onOverlap(): void {
    this.#send(`overlap ${this.#number}`);
  }
}

/** @throws CallError `KHONSU_FRAME_TOO_LARGE` */
export function argumentsIn(fields: Fields, { settings }: Pick<CallOptions, "settings">): string | undefined {
  const args = fields.rest();
  if (isLargerThan(args, settings.argumentBytes)) throw argumentsTooLarge(settings);
  return args === "" ? undefined : args;
}
