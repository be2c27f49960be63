/** The client behind `connectApp`. It sends each call over the link to a node, and again if that fails. */
import type { Channel, ChannelCall, Effects } from "../api.ts";
import type { Connection, OpenCall } from "../open-call.ts";
import { errorCodeOf, refusal } from "../reply.ts";
import type { Watch } from "../watch/watch.ts";
import { ClientWatches } from "./client-watches.ts";
import { Link, type LinkOptions, unreachable } from "./link.ts";
import { ARGUMENT_BYTES_MAX, isLargerThan } from "./protocol.ts";
import { CLOSED, Resender, type ResenderOptions } from "./resend.ts";
import { type TokenSource, Tokens } from "./tokens.ts";

export interface AppClientOptions extends ResenderOptions, LinkOptions {
  readonly token: TokenSource;
}

const TOO_LARGE = refusal("KHONSU_FRAME_TOO_LARGE", "The arguments of the call are too large");

/** In place of a link if there can be no socket, for example because of a content security policy. */
const NO_LINK: Connection = {
  send: ({ address }, listener) => void Promise.resolve(unreachable(address)).then(listener),
  resume: (listener) => void Promise.resolve().then(listener),
};

export class AppClient implements Channel {
  readonly #options: AppClientOptions;
  readonly #tokens: Tokens;
  readonly #resender: Resender;
  /** The newest last. After a failure there may be several for a while, until the unused ones close. */
  #links: Link[] = [];
  readonly #watches: ClientWatches;
  #isClosed = false;

  constructor(options: AppClientOptions) {
    const { addresses, runtime, timeoutMs, token } = options;
    const tokens = new Tokens(token, runtime, timeoutMs);
    const linkTo = (address: string) => this.#linkTo(address);
    this.#options = options;
    this.#tokens = tokens;
    this.#resender = new Resender(options, (address) => linkTo(address) ?? NO_LINK, tokens);
    this.#watches = new ClientWatches({ addresses, runtime, tokens, linkTo });
  }

  /** The reply rejects with CallError `KHONSU_IN_DOUBT`, or with an error of `Tokens.get`. */
  readonly call = (name: string, args: string | undefined): ChannelCall => {
    // A node would end the connection, and with it the other calls.
    if (args !== undefined && isLargerThan(args, ARGUMENT_BYTES_MAX))
      return { reply: Promise.resolve(TOO_LARGE), effects: "absent" };
    return new RemoteCall(this.#resender.call(name, args), this.#watches);
  };

  readonly watch: Watch = (request, listener) => {
    const endWith = (reply: string) => this.#options.runtime.schedule(0, () => listener.onEnd(reply));
    const fits = (parts: readonly string[]) => !isLargerThan(parts.join(), ARGUMENT_BYTES_MAX);
    if (this.#isClosed || !fits(request.parts))
      return { stop: endWith(this.#isClosed ? CLOSED : TOO_LARGE), extend() {} };
    let { extend, stop } = this.#watches.add(request, listener);
    return {
      stop: () => stop(),
      extend(parts) {
        if (fits(parts)) return extend(parts);
        stop();
        stop = endWith(TOO_LARGE);
      },
    };
  };

  close(): void {
    this.#isClosed = true;
    this.#resender.close();
    this.#watches.close();
    this.#tokens.close();
    for (const link of this.#links) link.close();
  }

  #linkTo(address: string): Link | undefined {
    const known = this.#links.findLast((link) => link.address === address);
    if (known?.isUsable) return known;
    try {
      const link = new Link(address, this.#options);
      this.#links = [...this.#links.filter(({ isEnded }) => !isEnded), link];
      return link;
    } catch {
      return undefined;
    }
  }
}

class RemoteCall implements ChannelCall {
  readonly reply: Promise<string>;
  readonly #call: OpenCall;
  readonly #watches: ClientWatches;

  constructor(call: OpenCall, watches: ClientWatches) {
    this.#call = call;
    this.#watches = watches;
    this.reply = call.reply.then((reply) => this.#finish(reply));
  }

  /** AP-26: a node keeps track only of the attempts that it has got on the link of the subscriptions. */
  get effects(): Effects {
    const { repliedOn, attemptCount, doubt, hasOverlapped, sentOn } = this.#call;
    const { link } = this.#watches;
    if (repliedOn !== undefined) return repliedOn === link ? "shown" : "unknown";
    const isTracked = attemptCount === 0 || (attemptCount === 1 && sentOn === link);
    return isTracked && doubt === undefined && !hasOverlapped ? "absent" : "unknown";
  }

  #finish(reply: string): string | Promise<string> {
    const { repliedOn: link, id, name, token } = this.#call;
    if (!(link instanceof Link) || errorCodeOf(reply)?.startsWith("KHONSU_")) return reply;
    link.confirm(name, id, token);
    return this.#watches.follow(link, token)?.then(() => reply) ?? reply;
  }
}
