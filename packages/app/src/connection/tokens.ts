/** Gets a client's tokens from its source. A function that fails or hangs once is asked again. */
import type { MaybePromise, Runtime } from "@khonsu/core";
import { CallError } from "../errors.ts";

export type TokenSource = string | (() => string | undefined | Promise<string | undefined>) | undefined;

/** A function that has not answered is asked again after this many ms, and then after twice as many. */
const WAIT_MS = 2000;
/** The pause before a function that has failed is asked its second and last time, in milliseconds. */
const PAUSE_MS = 100;

export class Tokens {
  readonly #source: TokenSource;
  readonly #runtime: Runtime;
  readonly #timeoutMs: number;
  /** Each ends one wait for the function. */
  readonly #waits = new Set<(error: unknown) => void>();
  #checked: string | undefined = undefined;

  constructor(source: TokenSource, runtime: Runtime, timeoutMs: number) {
    this.#source = source;
    this.#runtime = runtime;
    this.#timeoutMs = timeoutMs;
  }

  get isRenewable(): boolean {
    return typeof this.#source === "function";
  }

  /** Rejects with CallError `KHONSU_INVALID_OPTION` or `KHONSU_TIMEOUT`, or the error of the function. */
  get(): MaybePromise<string | undefined> {
    const source = this.#source;
    if (typeof source === "function") return this.#request(source).then((token) => this.#check(token));
    return source === this.#checked || isToken(source) ? this.#check(source) : Promise.reject(malformed());
  }

  /** Whether it is worth asking for another token in place of this one. */
  mayRenew(token: string | undefined): boolean {
    return this.isRenewable && subjectOf(token).startsWith("user ");
  }

  /** Whether `next` is another token of the user who had `former`. */
  renews(former: string | undefined, next: string | undefined): boolean {
    return next !== former && subjectOf(next) === subjectOf(former);
  }

  /** The timers of a wait would keep the process alive. */
  close(): void {
    for (const end of this.#waits) end(new CallError("KHONSU_UNAVAILABLE", "The client is closed"));
  }

  #request(source: () => MaybePromise<string | undefined>): Promise<string | undefined> {
    const runtime = this.#runtime;
    const deadline = runtime.now() + this.#timeoutMs;
    return new Promise((resolve, reject) => {
      let waitMs = Math.min(WAIT_MS, this.#timeoutMs / 4);
      let hasFailed = false;
      let cancel = (): void => {};
      const end = <T>(settle: (value: T) => void, value: T): void => {
        cancel();
        this.#waits.delete(fail);
        settle(value);
      };
      const fail = (error: unknown): void => end(reject, error);
      const callAfter = (delayMs: number): void => {
        const leftMs = Math.max(0, deadline - runtime.now());
        cancel();
        cancel = runtime.schedule(
          Math.min(delayMs, leftMs),
          delayMs < leftMs ? call : () => fail(this.#late()),
        );
      };
      const onError = (error: unknown): void => {
        if (hasFailed || !this.#waits.has(fail)) fail(error);
        else callAfter(Math.min(PAUSE_MS, this.#timeoutMs / 4));
        hasFailed = true;
      };
      const call = (): void => {
        callAfter(waitMs);
        waitMs *= 2;
        new Promise<string | undefined>((given) => given(source())).then(
          (token) => end(resolve, token),
          onError,
        );
      };
      this.#waits.add(fail);
      call();
    });
  }

  #late(): CallError {
    return new CallError("KHONSU_TIMEOUT", `The token's function has not answered in ${this.#timeoutMs} ms`);
  }

  #check(token: string | undefined): string | undefined {
    if (token !== this.#checked && !isToken(token)) throw malformed();
    this.#checked = token;
    return token;
  }
}

function isToken(token: string | undefined): boolean {
  return token === undefined || /^[!-~]{1,16384}$/.test(token);
}

function malformed(): CallError {
  return invalid("the token is empty, too long, or not ASCII");
}

export function invalid(why: string): CallError {
  return new CallError("KHONSU_INVALID_OPTION", `Cannot connect to the app: ${why}`);
}

/** Equal for the tokens of one user. The node verifies them, and all tokens of clients count as one. */
export function subjectOf(token: string | undefined): string {
  if (token === undefined) return "";
  try {
    const claims = Uint8Array.fromBase64(token.split(".")[1]!, { alphabet: "base64url" });
    return `user ${JSON.parse(new TextDecoder().decode(claims)).sub}`;
  } catch {
    return "client";
  }
}
