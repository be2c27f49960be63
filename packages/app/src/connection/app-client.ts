/** The client behind `connectApp`. It sends each call over the link to a node, and again if that fails. */
import type { MaybePromise } from "@khonsu/core";
import type { Channel } from "../api.ts";
import { CallError } from "../errors.ts";
import type { WatchListener, WatchRequest } from "../live/watch.ts";
import { errorCodeOf, refusal } from "../reply.ts";
import { CLOSED, Resender, type ResenderOptions } from "../resend.ts";
import { Link, type LinkOptions, unreachable } from "./link.ts";
import { ARGUMENT_BYTES_MAX, isLargerThan } from "./protocol.ts";
import { Watches } from "./watches.ts";

export type TokenSource = string | (() => string | undefined | Promise<string | undefined>) | undefined;

export interface AppClientOptions extends ResenderOptions, LinkOptions {
  readonly token: TokenSource;
}

const TOO_LARGE = refusal("KHONSU_FRAME_TOO_LARGE", "The arguments of the call are too large");

export class AppClient implements Channel {
  readonly #options: AppClientOptions;
  readonly #resender: Resender;
  /** The newest last. After a failure there may be several for a while, until the unused ones close. */
  #links: Link[] = [];
  readonly #watches: Watches;
  #checkedToken: string | undefined = undefined;
  #isClosed = false;

  constructor(options: AppClientOptions) {
    this.#options = options;
    this.#resender = new Resender(options);
    const { addresses, runtime } = options;
    const token = async () => this.#token();
    this.#watches = new Watches({ addresses, runtime, token, linkTo: (address) => this.#linkTo(address) });
  }

  /**
   * @returns the final reply
   * @throws CallError `KHONSU_IN_DOUBT`, `KHONSU_INVALID_OPTION`; the error of the token's function
   */
  readonly call = async (name: string, args: string | undefined): Promise<string> => {
    // A node would end the connection, and with it the other calls.
    if (args !== undefined && isLargerThan(args, ARGUMENT_BYTES_MAX)) return TOO_LARGE;
    // AP-10: an outcome belongs to a user, so all attempts have the same token.
    const given = this.#token();
    const token = typeof given === "object" ? await given : given;
    let link: Link | undefined;
    let id = "";
    const reply = await this.#resender.call(name, args, (attempt) => {
      id = attempt.id;
      link = this.#linkTo(attempt.address);
      return link?.call(attempt, token) ?? Promise.resolve(unreachable(attempt.address));
    });
    if (link === undefined || errorCodeOf(reply)?.startsWith("KHONSU_")) return reply;
    link.confirm(name, id, token);
    const following = this.#watches.follow(link);
    if (following !== undefined) await following;
    return reply;
  };

  readonly watch = (request: WatchRequest, listener: WatchListener): (() => void) => {
    if (!this.#isClosed && !isLargerThan(request.parts.join(), ARGUMENT_BYTES_MAX))
      return this.#watches.add(request, listener);
    return this.#options.runtime.schedule(0, () => listener.onEnd(this.#isClosed ? CLOSED : TOO_LARGE));
  };

  close(): void {
    this.#isClosed = true;
    this.#resender.close();
    this.#watches.close();
    for (const link of this.#links) link.close();
  }

  #token(): MaybePromise<string | undefined> {
    const source = this.#options.token;
    if (typeof source !== "function") return this.#checked(source);
    return Promise.resolve(source()).then((token) => this.#checked(token));
  }

  #checked(token: string | undefined): string | undefined {
    if (token !== this.#checkedToken && token !== undefined && !/^[!-~]{1,16384}$/.test(token))
      throw invalid("the token is empty, too long, or not ASCII");
    this.#checkedToken = token;
    return token;
  }

  /** Undefined if there can be no socket, for example because of a content security policy. */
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

export function invalid(why: string): CallError {
  return new CallError("KHONSU_INVALID_OPTION", `Cannot connect to the app: ${why}`);
}
