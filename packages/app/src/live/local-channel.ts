/** The functions of an app for a caller in the same process. Values are copied as over a network. */
import type { Channel, ChannelCall, Effects } from "../api.ts";
import type { Caller } from "../execution/admission.ts";
import { ClientOrder } from "../order/client-order.ts";
import type { Position } from "../order/position.ts";
import { routeFor } from "../route.ts";
import type { Watch } from "../watch/watch.ts";
import { ClientSubscriptions } from "./client-subscriptions.ts";
import type { QuerySource } from "./query-source.ts";

/** What a channel needs of a `RunningApp`. */
interface RunningApp {
  readonly queries: QuerySource;
  serve(
    request: { name: string; args: string | undefined; caller: Caller },
    position: Position | undefined,
    onFailure: (error: unknown) => void,
  ): Promise<string>;
}

class LocalCall implements ChannelCall {
  readonly reply: Promise<string>;
  effects: Effects = "absent";
  cause: unknown = undefined;

  constructor(start: (call: LocalCall) => Promise<string>) {
    this.reply = start(this);
  }

  readonly onFailure = (error: unknown): void => {
    this.cause = error;
  };
}

export class LocalChannel implements Channel {
  readonly #running: RunningApp;
  readonly #caller: Caller;
  /** Undefined if the channel serves many callers, whose mutations must not wait for each other. */
  readonly #order: ClientOrder | undefined;
  readonly #subscriptions: ClientSubscriptions<object>;
  #extensionCount = 0;

  constructor(running: RunningApp, caller: Caller) {
    const { runtime } = running.queries.environment;
    this.#running = running;
    this.#caller = caller;
    this.#order = caller.kind === "user" ? new ClientOrder(runtime, { isResent: false }) : undefined;
    this.#subscriptions = new ClientSubscriptions(runtime, {
      ready: () => undefined,
      together: (send) => send(),
    });
  }

  readonly call = (name: string, args: string | undefined): ChannelCall =>
    new LocalCall((call) => {
      const request = { name, args, caller: this.#caller };
      const definition = this.#running.queries.app.functions[name];
      if (definition?.kind !== "mutation") return this.#running.serve(request, undefined, call.onFailure);
      const route = routeFor(definition.route, args);
      const position = this.#order?.add(route);
      return this.#mutate(call, async () => {
        const reply = await this.#running.serve(request, position, call.onFailure);
        if (position !== undefined) this.#order!.end(route, position, reply);
        return reply;
      });
    });

  readonly watch: Watch = (request, listener) => {
    const subscriptions = this.#subscriptions;
    const key = {};
    const onEnd = (reply: string): void => {
      subscriptions.remove(key);
      listener.onEnd(reply);
    };
    subscriptions.add(
      key,
      { source: this.#running.queries, caller: this.#caller, request },
      { ...listener, onEnd },
    );
    return {
      stop: () => subscriptions.remove(key),
      extend: (parts) => {
        this.#extensionCount++;
        subscriptions.get(key)?.retarget({ request: { ...request, parts } });
      },
    };
  };

  async #mutate(call: LocalCall, start: () => Promise<string>): Promise<string> {
    let extensionCount = 0;
    const reply = await new Promise<string>((resolve) => {
      const onReply = (text: string): void => {
        call.effects = "shown";
        extensionCount = this.#extensionCount;
        resolve(text);
      };
      const onOverlap = (): void => {
        if (call.effects === "absent") call.effects = "unknown";
      };
      this.#subscriptions.mutations.add({ start: (onEnd) => void start().then(onEnd), onReply, onOverlap });
    });
    // A list of pages shows the results only once it has split the pages that have grown too large.
    return extensionCount === this.#extensionCount ? reply : this.#mutate(call, async () => reply);
  }
}
